from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..models.group_config_change_order import GroupConfigChangeOrder
from ..types import UNSET, Unset

T = TypeVar("T", bound="GroupConfigChange")


@_attrs_define
class GroupConfigChange:
    """Omitted settings keep their values, or get their defaults in a new group.

    Attributes:
        attempts_max (int | None | Unset): How often a record is tried before it is parked. null: no limit.
        concurrency_max (int | None | Unset): The most records of a queue that all workers together hold at a time.
            null: no limit.
        dead_letter_topic (None | str | Unset): The topic to which parked records are copied before they are dismissed.
            null: they stay parked.
        lease_ms (int | Unset): How long a silent worker keeps its records or partitions.
        open_max (int | Unset): The most records that may be leased, waiting for a retry or parked. At the limit, a
            queue starts no new records.
        order (GroupConfigChangeOrder | Unset): `key` makes a queue deliver the records of each key one at a time, in
            order. Cannot be changed once the group exists.
        rate_per_second (int | None | Unset): The most attempts per second that all workers of a queue together begin.
            null: no limit.
        retry_max_ms (int | Unset): The delay at which `retryMs` stops doubling.
        retry_ms (int | Unset): The delay before a failed record is tried again. It doubles with each attempt, and gets
            up to 25 % of jitter.
        timeout_ms (int | None | Unset): How long one attempt may take. After that, its lease is not extended, and it
            counts as failed. null: no limit.
    """

    attempts_max: int | None | Unset = UNSET
    concurrency_max: int | None | Unset = UNSET
    dead_letter_topic: None | str | Unset = UNSET
    lease_ms: int | Unset = UNSET
    open_max: int | Unset = UNSET
    order: GroupConfigChangeOrder | Unset = UNSET
    rate_per_second: int | None | Unset = UNSET
    retry_max_ms: int | Unset = UNSET
    retry_ms: int | Unset = UNSET
    timeout_ms: int | None | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        attempts_max: int | None | Unset
        if isinstance(self.attempts_max, Unset):
            attempts_max = UNSET
        else:
            attempts_max = self.attempts_max

        concurrency_max: int | None | Unset
        if isinstance(self.concurrency_max, Unset):
            concurrency_max = UNSET
        else:
            concurrency_max = self.concurrency_max

        dead_letter_topic: None | str | Unset
        if isinstance(self.dead_letter_topic, Unset):
            dead_letter_topic = UNSET
        else:
            dead_letter_topic = self.dead_letter_topic

        lease_ms = self.lease_ms

        open_max = self.open_max

        order: str | Unset = UNSET
        if not isinstance(self.order, Unset):
            order = self.order.value

        rate_per_second: int | None | Unset
        if isinstance(self.rate_per_second, Unset):
            rate_per_second = UNSET
        else:
            rate_per_second = self.rate_per_second

        retry_max_ms = self.retry_max_ms

        retry_ms = self.retry_ms

        timeout_ms: int | None | Unset
        if isinstance(self.timeout_ms, Unset):
            timeout_ms = UNSET
        else:
            timeout_ms = self.timeout_ms

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if attempts_max is not UNSET:
            field_dict["attemptsMax"] = attempts_max
        if concurrency_max is not UNSET:
            field_dict["concurrencyMax"] = concurrency_max
        if dead_letter_topic is not UNSET:
            field_dict["deadLetterTopic"] = dead_letter_topic
        if lease_ms is not UNSET:
            field_dict["leaseMs"] = lease_ms
        if open_max is not UNSET:
            field_dict["openMax"] = open_max
        if order is not UNSET:
            field_dict["order"] = order
        if rate_per_second is not UNSET:
            field_dict["ratePerSecond"] = rate_per_second
        if retry_max_ms is not UNSET:
            field_dict["retryMaxMs"] = retry_max_ms
        if retry_ms is not UNSET:
            field_dict["retryMs"] = retry_ms
        if timeout_ms is not UNSET:
            field_dict["timeoutMs"] = timeout_ms

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)

        def _parse_attempts_max(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        attempts_max = _parse_attempts_max(d.pop("attemptsMax", UNSET))

        def _parse_concurrency_max(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        concurrency_max = _parse_concurrency_max(d.pop("concurrencyMax", UNSET))

        def _parse_dead_letter_topic(data: object) -> None | str | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(None | str | Unset, data)

        dead_letter_topic = _parse_dead_letter_topic(d.pop("deadLetterTopic", UNSET))

        lease_ms = d.pop("leaseMs", UNSET)

        open_max = d.pop("openMax", UNSET)

        _order = d.pop("order", UNSET)
        order: GroupConfigChangeOrder | Unset
        if isinstance(_order, Unset):
            order = UNSET
        else:
            order = GroupConfigChangeOrder(_order)

        def _parse_rate_per_second(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        rate_per_second = _parse_rate_per_second(d.pop("ratePerSecond", UNSET))

        retry_max_ms = d.pop("retryMaxMs", UNSET)

        retry_ms = d.pop("retryMs", UNSET)

        def _parse_timeout_ms(data: object) -> int | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            return cast(int | None | Unset, data)

        timeout_ms = _parse_timeout_ms(d.pop("timeoutMs", UNSET))

        group_config_change = cls(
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

        return group_config_change
