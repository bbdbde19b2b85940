from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

T = TypeVar("T", bound="Remaining")


@_attrs_define
class Remaining:
    """What is left of each limit, at the responding broker.

    Attributes:
        partitions (int | Unset): Further partitions that it can create.
        produce_bytes (int | Unset): Bytes that it can produce at once.
        read_bytes (int | Unset): Bytes that it can read at once.
        requests (int | Unset): Requests that the caller can send at once.
        streams (int | Unset): Further streams that it can open.
    """

    partitions: int | Unset = UNSET
    produce_bytes: int | Unset = UNSET
    read_bytes: int | Unset = UNSET
    requests: int | Unset = UNSET
    streams: int | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        partitions = self.partitions

        produce_bytes = self.produce_bytes

        read_bytes = self.read_bytes

        requests = self.requests

        streams = self.streams

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update({})
        if partitions is not UNSET:
            field_dict["partitions"] = partitions
        if produce_bytes is not UNSET:
            field_dict["produceBytes"] = produce_bytes
        if read_bytes is not UNSET:
            field_dict["readBytes"] = read_bytes
        if requests is not UNSET:
            field_dict["requests"] = requests
        if streams is not UNSET:
            field_dict["streams"] = streams

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        partitions = d.pop("partitions", UNSET)

        produce_bytes = d.pop("produceBytes", UNSET)

        read_bytes = d.pop("readBytes", UNSET)

        requests = d.pop("requests", UNSET)

        streams = d.pop("streams", UNSET)

        remaining = cls(
            partitions=partitions,
            produce_bytes=produce_bytes,
            read_bytes=read_bytes,
            requests=requests,
            streams=streams,
        )

        remaining.additional_properties = d
        return remaining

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
