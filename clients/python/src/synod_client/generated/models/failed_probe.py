from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.failed_probe_outcome import FailedProbeOutcome

T = TypeVar("T", bound="FailedProbe")


@_attrs_define
class FailedProbe:
    """
    Attributes:
        outcome (FailedProbeOutcome): `drops-large`: a small request passed, and one of 16 KiB did not.
        peer (str): The broker to which the requests were sent. Example: 1.
    """

    outcome: FailedProbeOutcome
    peer: str
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        outcome = self.outcome.value

        peer = self.peer

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "outcome": outcome,
                "peer": peer,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        outcome = FailedProbeOutcome(d.pop("outcome"))

        peer = d.pop("peer")

        failed_probe = cls(
            outcome=outcome,
            peer=peer,
        )

        failed_probe.additional_properties = d
        return failed_probe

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
