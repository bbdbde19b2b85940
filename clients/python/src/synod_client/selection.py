"""Which records a read returns."""

from collections.abc import Sequence
from dataclasses import dataclass
from typing import Any

from .records import base64_of, without_none

Key = str | bytes

_PARAMETERS = {"keys": "key", "keysBase64": "keyBase64", "keyPrefixes": "keyPrefix", "filter": "filter"}


@dataclass(frozen=True, slots=True, kw_only=True)
class Selection:
    """The broker sends only the records that have one of the keys or prefixes and meet the filter. Cursors pass the others."""

    key: Key | Sequence[Key] | None = None
    """One key, or up to 100."""
    key_prefix: str | Sequence[str] | None = None
    """One prefix, or up to 100."""
    filter: str | None = None
    """Terms that a record must all meet, such as 'total>100 -status:paid'."""


def selection_members(selection: Selection | None) -> dict[str, Any] | None:
    """As a frame names them. None if nothing is selected, which older brokers need."""
    if selection is None:
        return None
    prefixes = _listed(selection.key_prefix) or None
    members = key_members(_listed(selection.key)) | {"keyPrefixes": prefixes, "filter": selection.filter}
    return without_none(members) or None


def selection_query(selection: Selection | None) -> dict[str, Any]:
    return {_PARAMETERS[name]: value for name, value in (selection_members(selection) or {}).items()}


def key_members(keys: Sequence[Key]) -> dict[str, Any]:
    texts = [key for key in keys if isinstance(key, str)]
    binary = [base64_of(key) for key in keys if not isinstance(key, str)]
    return without_none({"keys": texts or None, "keysBase64": binary or None})


def _listed(given: Key | Sequence[Key] | None) -> list[Key]:
    if isinstance(given, str | bytes):
        return [given]
    if given is not None and not given:
        # The broker would send every record.
        raise ValueError("The list of keys or prefixes is empty. Pass None to get all records.")
    return list(given or ())
