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
        dead_letter_topic (None | str | Unset): The topic to which parked records are copied before they are dismissed.
            null: they stay parked.
        lease_ms (int | Unset): How long a silent worker keeps its records or partitions.
        open_max (int | Unset): The most records that may be leased, waiting for a retry or parked. At the limit, a
            queue starts no new records.
        order (GroupConfigChangeOrder | Unset): `key` makes a queue deliver the records of each key one at a time, in
            order. Cannot be changed once the group exists.
        retry_ms (int | Unset): The delay before a failed record is tried again. It doubles with each attempt, up to 5
            minutes.
    """

    attempts_max: int | None | Unset = UNSET
    dead_letter_topic: None | str | Unset = UNSET
    lease_ms: int | Unset = UNSET
    open_max: int | Unset = UNSET
    order: GroupConfigChangeOrder | Unset = UNSET
    retry_ms: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        attempts_max: int | None | Unset
        if isinstance(self.attempts_max, Unset):
            attempts_max = UNSET
        else:
            attempts_max = self.attempts_max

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

        retry_ms = self.retry_ms

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if attempts_max is not UNSET:
            field_dict["attemptsMax"] = attempts_max
        if dead_letter_topic is not UNSET:
            field_dict["deadLetterTopic"] = dead_letter_topic
        if lease_ms is not UNSET:
            field_dict["leaseMs"] = lease_ms
        if open_max is not UNSET:
            field_dict["openMax"] = open_max
        if order is not UNSET:
            field_dict["order"] = order
        if retry_ms is not UNSET:
            field_dict["retryMs"] = retry_ms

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

        retry_ms = d.pop("retryMs", UNSET)

        group_config_change = cls(
            attempts_max=attempts_max,
            dead_letter_topic=dead_letter_topic,
            lease_ms=lease_ms,
            open_max=open_max,
            order=order,
            retry_ms=retry_ms,
        )

        return group_config_change
