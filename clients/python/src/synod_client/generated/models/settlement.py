from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..models.settlement_rest import SettlementRest
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.settlement_failure import SettlementFailure


T = TypeVar("T", bound="Settlement")


@_attrs_define
class Settlement:
    """
    Attributes:
        delivery (str): An opaque token for records that were leased together. At most 200 characters.
        delay_ms (int | Unset): How long released records wait. Default: 1000.
        done (list[str] | Unset): Records that were processed.
        extend (bool | Unset): Restart the lease of the remaining records.
        failed (list[SettlementFailure] | Unset): Records to try again, or to park after their last attempt.
        released (list[str] | Unset): Records to deliver again after `delayMs`. This does not count as an attempt.
        rest (SettlementRest | Unset): The outcome of all records that neither this nor an earlier request names.
    """

    delivery: str
    delay_ms: int | Unset = UNSET
    done: list[str] | Unset = UNSET
    extend: bool | Unset = UNSET
    failed: list[SettlementFailure] | Unset = UNSET
    released: list[str] | Unset = UNSET
    rest: SettlementRest | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        delivery = self.delivery

        delay_ms = self.delay_ms

        done: list[str] | Unset = UNSET
        if not isinstance(self.done, Unset):
            done = self.done

        extend = self.extend

        failed: list[dict[str, Any]] | Unset = UNSET
        if not isinstance(self.failed, Unset):
            failed = []
            for failed_item_data in self.failed:
                failed_item = failed_item_data.to_dict()
                failed.append(failed_item)

        released: list[str] | Unset = UNSET
        if not isinstance(self.released, Unset):
            released = self.released

        rest: str | Unset = UNSET
        if not isinstance(self.rest, Unset):
            rest = self.rest.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "delivery": delivery,
            }
        )
        if delay_ms is not UNSET:
            field_dict["delayMs"] = delay_ms
        if done is not UNSET:
            field_dict["done"] = done
        if extend is not UNSET:
            field_dict["extend"] = extend
        if failed is not UNSET:
            field_dict["failed"] = failed
        if released is not UNSET:
            field_dict["released"] = released
        if rest is not UNSET:
            field_dict["rest"] = rest

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.settlement_failure import SettlementFailure

        d = dict(src_dict)
        delivery = d.pop("delivery")

        delay_ms = d.pop("delayMs", UNSET)

        done = cast(list[str], d.pop("done", UNSET))

        extend = d.pop("extend", UNSET)

        _failed = d.pop("failed", UNSET)
        failed: list[SettlementFailure] | Unset = UNSET
        if _failed is not UNSET:
            failed = []
            for failed_item_data in _failed:
                failed_item = SettlementFailure.from_dict(failed_item_data)

                failed.append(failed_item)

        released = cast(list[str], d.pop("released", UNSET))

        _rest = d.pop("rest", UNSET)
        rest: SettlementRest | Unset
        if isinstance(_rest, Unset):
            rest = UNSET
        else:
            rest = SettlementRest(_rest)

        settlement = cls(
            delivery=delivery,
            delay_ms=delay_ms,
            done=done,
            extend=extend,
            failed=failed,
            released=released,
            rest=rest,
        )

        return settlement
