from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

T = TypeVar("T", bound="RunningRecord")


@_attrs_define
class RunningRecord:
    """Omitted for members, which report only positions.

    Attributes:
        record (str): A record, as partition@offset. Example: 0@17.
        running_ms (int): The time since the record was leased.
        holder (str | Unset): The name of its worker, if that gave one.
    """

    record: str
    running_ms: int
    holder: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        record = self.record

        running_ms = self.running_ms

        holder = self.holder

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "record": record,
                "runningMs": running_ms,
            }
        )
        if holder is not UNSET:
            field_dict["holder"] = holder

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        record = d.pop("record")

        running_ms = d.pop("runningMs")

        holder = d.pop("holder", UNSET)

        running_record = cls(
            record=record,
            running_ms=running_ms,
            holder=holder,
        )

        running_record.additional_properties = d
        return running_record

    @property
    def additional_keys(self) -> list[str]:
        return list(self.additional_properties.keys())

    def __getitem__(self, key: str) -> Any:
        return self.additional_properties[key]

    def __setitem__(self, key: str, value: Any) -> None:
        self.additional_properties[key] = value

    def __delitem__(self, key: str) -> None:
        del self.additional_properties[key]

    def __contains__(self, key: str) -> bool:
        return key in self.additional_properties
