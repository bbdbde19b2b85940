from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.group_config_order import GroupConfigOrder

T = TypeVar("T", bound="GroupConfig")


@_attrs_define
class GroupConfig:
    """
    Attributes:
        attempts_max (int | None): How often a record is tried before it is parked. null: no limit.
        concurrency_max (int | None): The most records of a queue that all workers together hold at a time. null: no
            limit.
        dead_letter_topic (None | str): The topic to which parked records are copied before they are dismissed. null:
            they stay parked.
        lease_ms (int): How long a silent worker keeps its records or partitions.
        open_max (int): The most records that may be leased, waiting for a retry or parked. At the limit, a queue starts
            no new records.
        order (GroupConfigOrder): `key` makes a queue deliver the records of each key one at a time, in order. Cannot be
            changed once the group exists.
        rate_per_second (int | None): The most attempts per second that all workers of a queue together begin. null: no
            limit.
        retry_max_ms (int): The delay at which `retryMs` stops doubling.
        retry_ms (int): The delay before a failed record is tried again. It doubles with each attempt, and gets up to 25
            % of jitter.
        timeout_ms (int | None): How long one attempt may take. After that, its lease is not extended, and it counts as
            failed. null: no limit.
    """

    attempts_max: int | None
    concurrency_max: int | None
    dead_letter_topic: None | str
    lease_ms: int
    open_max: int
    order: GroupConfigOrder
    rate_per_second: int | None
    retry_max_ms: int
    retry_ms: int
    timeout_ms: int | None
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        attempts_max: int | None
        attempts_max = self.attempts_max

        concurrency_max: int | None
        concurrency_max = self.concurrency_max

        dead_letter_topic: None | str
        dead_letter_topic = self.dead_letter_topic

        lease_ms = self.lease_ms

        open_max = self.open_max

        order = self.order.value

        rate_per_second: int | None
        rate_per_second = self.rate_per_second

        retry_max_ms = self.retry_max_ms

        retry_ms = self.retry_ms

        timeout_ms: int | None
        timeout_ms = self.timeout_ms

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "attemptsMax": attempts_max,
                "concurrencyMax": concurrency_max,
                "deadLetterTopic": dead_letter_topic,
                "leaseMs": lease_ms,
                "openMax": open_max,
                "order": order,
                "ratePerSecond": rate_per_second,
                "retryMaxMs": retry_max_ms,
                "retryMs": retry_ms,
                "timeoutMs": timeout_ms,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)

        def _parse_attempts_max(data: object) -> int | None:
            if data is None:
                return data
            return cast(int | None, data)

        attempts_max = _parse_attempts_max(d.pop("attemptsMax"))

        def _parse_concurrency_max(data: object) -> int | None:
            if data is None:
                return data
            return cast(int | None, data)

        concurrency_max = _parse_concurrency_max(d.pop("concurrencyMax"))

        def _parse_dead_letter_topic(data: object) -> None | str:
            if data is None:
                return data
            return cast(None | str, data)

        dead_letter_topic = _parse_dead_letter_topic(d.pop("deadLetterTopic"))

        lease_ms = d.pop("leaseMs")

        open_max = d.pop("openMax")

        order = GroupConfigOrder(d.pop("order"))

        def _parse_rate_per_second(data: object) -> int | None:
            if data is None:
                return data
            return cast(int | None, data)

        rate_per_second = _parse_rate_per_second(d.pop("ratePerSecond"))

        retry_max_ms = d.pop("retryMaxMs")

        retry_ms = d.pop("retryMs")

        def _parse_timeout_ms(data: object) -> int | None:
            if data is None:
                return data
            return cast(int | None, data)

        timeout_ms = _parse_timeout_ms(d.pop("timeoutMs"))

        group_config = cls(
            attempts_max=attempts_max,
            concurrency_max=concurrency_max,
            dead_letter_topic=dead_letter_topic,
            lease_ms=lease_ms,
            open_max=open_max,
            order=order,
            rate_per_second=rate_per_second,
            retry_max_ms=retry_max_ms,
            retry_ms=retry_ms,
            timeout_ms=timeout_ms,
        )

        group_config.additional_properties = d
        return group_config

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
