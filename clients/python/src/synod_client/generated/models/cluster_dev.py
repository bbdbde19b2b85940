from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

T = TypeVar("T", bound="ClusterDev")


@_attrs_define
class ClusterDev:
    """Present only under `synod dev`, where `POST /v1/brokers/{broker}/kill` works.

    Attributes:
        restart_after_ms (int | Unset): How long a killed broker stays down. Omitted with `--no-restart`.
    """

    restart_after_ms: int | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        restart_after_ms = self.restart_after_ms

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update({})
        if restart_after_ms is not UNSET:
            field_dict["restartAfterMs"] = restart_after_ms

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        restart_after_ms = d.pop("restartAfterMs", UNSET)

        cluster_dev = cls(
            restart_after_ms=restart_after_ms,
        )

        cluster_dev.additional_properties = d
        return cluster_dev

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
