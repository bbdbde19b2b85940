from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="SettlementFailure")


@_attrs_define
class SettlementFailure:
    """
    Attributes:
        record (str): A record, as partition@offset. Example: 0@17.
        delay_ms (int | Unset): The time until the next attempt. Default: the group’s backoff.
        park (bool | Unset): Another attempt cannot help: park the record at once.
        reason (str | Unset): Shown to operators. The broker keeps the first 200 bytes.
    """

    record: str
    delay_ms: int | Unset = UNSET
    park: bool | Unset = UNSET
    reason: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        record = self.record

        delay_ms = self.delay_ms

        park = self.park

        reason = self.reason

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "record": record,
            }
        )
        if delay_ms is not UNSET:
            field_dict["delayMs"] = delay_ms
        if park is not UNSET:
            field_dict["park"] = park
        if reason is not UNSET:
            field_dict["reason"] = reason

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        record = d.pop("record")

        delay_ms = d.pop("delayMs", UNSET)

        park = d.pop("park", UNSET)

        reason = d.pop("reason", UNSET)

        settlement_failure = cls(
            record=record,
            delay_ms=delay_ms,
            park=park,
            reason=reason,
        )

        return settlement_failure
