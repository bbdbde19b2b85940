from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

T = TypeVar("T", bound="SlotRun")


@_attrs_define
class SlotRun:
    """
    Attributes:
        ballot (str): The ballot in which they were proposed.
        first_slot (int): The first of these slots.
        last_slot (int): The last of these slots.
        proposer (str): The leader of that ballot. Example: 1.
    """

    ballot: str
    first_slot: int
    last_slot: int
    proposer: str
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        ballot = self.ballot

        first_slot = self.first_slot

        last_slot = self.last_slot

        proposer = self.proposer

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "ballot": ballot,
                "firstSlot": first_slot,
                "lastSlot": last_slot,
                "proposer": proposer,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        ballot = d.pop("ballot")

        first_slot = d.pop("firstSlot")

        last_slot = d.pop("lastSlot")

        proposer = d.pop("proposer")

        slot_run = cls(
            ballot=ballot,
            first_slot=first_slot,
            last_slot=last_slot,
            proposer=proposer,
        )

        slot_run.additional_properties = d
        return slot_run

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
