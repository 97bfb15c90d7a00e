"""Prints the types of each request's input and answer as JSON, for tests/unit/client/requests.test.ts."""

import json
import sys
from pathlib import Path
from typing import Literal, Union, get_args, get_origin, get_type_hints

sys.path.insert(0, str(Path(__file__).parents[2] / "remote"))

import main  # noqa: E402
from answers import Failure  # noqa: E402

SCALARS = {str: "string", int: "number", float: "number", bool: "boolean"}


def describe(kind):
    origin, arguments = get_origin(kind), get_args(kind)
    if origin is Union:
        [other] = set(arguments) - {type(None)}
        return {"nullable": describe(other)}
    if origin is Literal:
        return {"oneOf": sorted(arguments)}
    if origin is list:
        return {"listOf": describe(arguments[0])}
    if origin is dict:
        return {"mapOf": describe(arguments[1])}
    if origin is tuple:
        return [describe(each) for each in arguments]
    return SCALARS.get(kind) or {name: describe(each) for name, each in get_type_hints(kind).items()}


def describe_request(kind, function):
    parameter, answer = get_type_hints(function).values()
    assert issubclass(kind, parameter), f"{function.__name__} does not accept {kind.__name__}"
    return {"input": describe(kind), "answer": describe(answer)}


if __name__ == "__main__":
    requests = {name: describe_request(*entry) for name, entry in main.REQUESTS.items()}
    print(json.dumps({"requests": requests, "failure": describe(Failure)}))
