from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="Limits")


@_attrs_define
class Limits:
    """An omitted limit means unlimited.

    Attributes:
        partitions (int | Unset): Partitions that the principal has created, in all existing topics.
        produce_bytes_per_second (int | Unset): Produced bytes per second, at each broker.
        read_bytes_per_second (int | Unset): Read bytes per second, at each broker.
        requests_per_second (int | Unset): Requests per second, at each broker.
        streams (int | Unset): Open WebSockets, streams and ingests, at each broker.
    """

    partitions: int | Unset = UNSET
    produce_bytes_per_second: int | Unset = UNSET
    read_bytes_per_second: int | Unset = UNSET
    requests_per_second: int | Unset = UNSET
    streams: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        partitions = self.partitions

        produce_bytes_per_second = self.produce_bytes_per_second

        read_bytes_per_second = self.read_bytes_per_second

        requests_per_second = self.requests_per_second

        streams = self.streams

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if partitions is not UNSET:
            field_dict["partitions"] = partitions
        if produce_bytes_per_second is not UNSET:
            field_dict["produceBytesPerSecond"] = produce_bytes_per_second
        if read_bytes_per_second is not UNSET:
            field_dict["readBytesPerSecond"] = read_bytes_per_second
        if requests_per_second is not UNSET:
            field_dict["requestsPerSecond"] = requests_per_second
        if streams is not UNSET:
            field_dict["streams"] = streams

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        partitions = d.pop("partitions", UNSET)

        produce_bytes_per_second = d.pop("produceBytesPerSecond", UNSET)

        read_bytes_per_second = d.pop("readBytesPerSecond", UNSET)

        requests_per_second = d.pop("requestsPerSecond", UNSET)

        streams = d.pop("streams", UNSET)

        limits = cls(
            partitions=partitions,
            produce_bytes_per_second=produce_bytes_per_second,
            read_bytes_per_second=read_bytes_per_second,
            requests_per_second=requests_per_second,
            streams=streams,
        )

        return limits
