"""Reads from Compute Engine's metadata server."""

from errors import Refusal, Unanswered
from host.process import output_of


def metadata(path: str, *flags: str) -> str:
    """A value from the metadata server."""
    url = f"http://metadata.google.internal/computeMetadata/v1/{path}"
    retries = flags or ("--retry", "5", "--retry-all-errors", "--max-time", "10")
    return output_of("curl", "-fsS", *retries, "-H", "Metadata-Flavor: Google", url, timeout_s=90).strip()


def required_metadata(path: str, what: str) -> str:
    """Like `metadata`, but fails the phase if there is no answer."""
    try:
        return metadata(path)
    except Unanswered as error:
        message = f"the metadata server did not return this VM's {what}, so nothing was changed"
        fix = "Does a firewall or a route on the VM block it? Fix it and run the command again"
        raise Refusal("NO_METADATA", message, fix) from error
