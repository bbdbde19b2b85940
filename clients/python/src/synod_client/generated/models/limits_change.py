from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="LimitsChange")


@_attrs_define
class LimitsChange:
    """Omitted limits are unchanged. `null` removes a limit.

    Attributes:
        partitions (int | None | Unset): Partitions that the principal has created, in all existing topics.
        produce_bytes_per_second (int | None | Unset): Produced bytes per second, at each broker.
        read_bytes_per_second (int | None | Unset): Read bytes per second, at each broker.
        requests_per_second (int | None | Unset): Requests per second, at each broker.
        streams (int | None | Unset): Open WebSockets, streams and ingests, at each broker.
    """

    partitions: int | None | Unset = UNSET
    produce_bytes_per_second: int | None | Unset = UNSET
    read_bytes_per_second: int | None | Unset = UNSET
    requests_per_second: int | None | Unset = UNSET
    streams: int | None | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        partitions: int | None | Unset
        if isinstance(self.partitions, Unset):
            partitions = UNSET
        else:
            partitions = self.partitions

        produce_bytes_per_second: int | None | Unset
        if isinstance(self.produce_bytes_per_second, Unset):
            produce_bytes_per_second = UNSET
        else:
            produce_bytes_per_second = self.produce_bytes_per_second

        read_bytes_per_second: int | None | Unset
        if isinstance(self.read_bytes_per_second, Unset):
            read_bytes_per_second = UNSET
        else:
            read_bytes_per_second = self.read_bytes_per_second

        requests_per_second: int | None | Unset
        if isinstance(self.requests_per_second, Unset):
            requests_per_second = UNSET
        else:
            requests_per_second = self.requests_per_second

        streams: int | None | Unset
        if isinstance(self.streams, Unset):
            streams = UNSET
        else:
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

        def _parse_partitions(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        partitions = _parse_partitions(d.pop("partitions", UNSET))

        def _parse_produce_bytes_per_second(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        produce_bytes_per_second = _parse_produce_bytes_per_second(
            d.pop("produceBytesPerSecond", UNSET)
        )

        def _parse_read_bytes_per_second(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        read_bytes_per_second = _parse_read_bytes_per_second(
            d.pop("readBytesPerSecond", UNSET)
        )

        def _parse_requests_per_second(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        requests_per_second = _parse_requests_per_second(
            d.pop("requestsPerSecond", UNSET)
        )

        def _parse_streams(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        streams = _parse_streams(d.pop("streams", UNSET))

        limits_change = cls(
            partitions=partitions,
            produce_bytes_per_second=produce_bytes_per_second,
            read_bytes_per_second=read_bytes_per_second,
            requests_per_second=requests_per_second,
            streams=streams,
        )

        return limits_change
