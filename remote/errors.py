"""The two ways in which a phase fails: it refuses to continue, or it cannot find out something that it needs to know."""

from typing import Callable, Optional, TypeVar

Answer = TypeVar("Answer")


class Refusal(Exception):
    """
    A reason not to continue. Raising one ends the phase. Functions named `*_blockers` yield them instead, so that the
    operator sees every problem at once.

    `code` is stable, and has a row in docs/operate/error-codes.md. `what` says what happened and what was left
    unchanged. `fix` says what to do about it, where that is known.
    """

    def __init__(self, code: str, what: str, fix: str = "") -> None:
        super().__init__(code, what, fix)
        self.code, self.what, self.fix = code, what, fix

    @property
    def message(self) -> str:
        """A fix that starts with a capital letter is printed as a sentence of its own."""
        separator = "" if not self.fix else ". " if self.fix[0].isupper() else "; "
        return f"{self.what}{separator}{self.fix}"

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"


class Unknown(Exception):
    """A check gave no result, so nothing may be concluded from it. It ends the phase unless the caller expects it."""


class Unanswered(Unknown):
    """A member or a program did not answer, or its answer was malformed."""


class Interrupted(Unknown):
    """A process on this controller was killed or could not be started."""


class NoMemberList(Unknown):
    """The members disagree on the member list, or a list is malformed. `refusal` is for callers that need the list."""

    def __init__(self, code: str, what: str) -> None:
        self.refusal = Refusal(code, what)
        super().__init__(str(self.refusal))


def or_default(question: Callable[[], Answer], default: Answer) -> Answer:
    """Returns `default` if there is no answer. `Interrupted` is not caught: a killed process says nothing about etcd."""
    try:
        return question()
    except Unanswered:
        return default


def or_null(read: Callable[[], Answer]) -> Optional[Answer]:
    """Returns None for a fact that cannot be read, so that a broken controller still reports the others."""
    try:
        return read()
    except (Unknown, OSError, ValueError, LookupError):
        return None
