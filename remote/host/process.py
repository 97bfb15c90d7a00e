"""Runs other programs, with limits on their time and output."""

import contextlib
import os
import signal
import subprocess
from typing import NamedTuple

from errors import Interrupted, Refusal, Unanswered
from host.log import log_output

# The default limit on a program's output, in bytes. A list of seven members takes about 800.
MAX_OUTPUT_BYTES = 65536
TOO_LONG = 1


class Completed(NamedTuple):
    """A program's exit code and output."""

    status: int
    output: str


def without_proxy() -> dict[str, str]:
    """
    Returns the environment without proxy variables. curl and etcdctl would otherwise send calls for the members and the
    metadata server to the proxy, and healthy members would look unreachable.
    """
    return {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}


def run(
    *command: str,
    timeout_s: float = 30,
    max_bytes: int = MAX_OUTPUT_BYTES,
    stdin: str = "",
    errors: bool = False,
    use_proxy: bool = False,
) -> Completed:
    """Runs a program and waits for it. `errors` adds stderr to the output. Output beyond the limit is cut off."""
    try:
        process = subprocess.Popen(
            ["timeout", "--foreground", str(timeout_s), *command],
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT if errors else subprocess.DEVNULL,
            env=None if use_proxy else without_proxy(),
        )
    except OSError as error:
        raise Interrupted(f"{command[0]} could not be started: {error}") from error
    assert process.stdin and process.stdout
    with process, process.stdout:
        with contextlib.suppress(BrokenPipeError):
            process.stdin.write(stdin.encode())
            process.stdin.close()
        output = process.stdout.read(max_bytes + 1)
    is_too_long = len(output) > max_bytes
    # Too much output causes SIGPIPE, which is not an interruption. A shell reports SIGKILL as 137, and `timeout` exits
    # with 125 if it could not start the program.
    if process.returncode in (128 + signal.SIGKILL, 125) or process.returncode < 0 and not is_too_long:
        raise Interrupted(f"{command[0]} was killed")
    return Completed(TOO_LONG if is_too_long else process.returncode, output[:max_bytes].decode("utf-8", "replace"))


def output_of(*command: str, timeout_s: float = 30, max_bytes: int = MAX_OUTPUT_BYTES) -> str:
    """Returns stdout. Raises `Unanswered` if the program fails, times out or prints too much."""
    status, output = run(*command, timeout_s=timeout_s, max_bytes=max_bytes)
    if status != 0:
        raise Unanswered(f"'{' '.join(command)}' exited with code {status}")
    return output


def succeeds(*command: str, timeout_s: float = 600) -> bool:
    """Runs a program that changes something, and logs its output if it fails."""
    status, output = run(*command, timeout_s=timeout_s, errors=True)
    if status != 0:
        log_output(output)
    return status == 0


def run_or_refuse(*command: str, timeout_s: float = 600) -> None:
    """Like `succeeds`, but a failure ends the phase."""
    if not succeeds(*command, timeout_s=timeout_s):
        what = f"'{' '.join(command)}' failed, for the reason above; fix it and run the command again"
        raise Refusal("COMMAND_FAILED", what)
