from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..models.ack_frame_type import AckFrameType
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.ack_failure import AckFailure
    from ..models.ack_position import AckPosition


T = TypeVar("T", bound="AckFrame")


@_attrs_define
class AckFrame:
    """Reports progress to a group. With an `id`, the response is `acked` or `error`.

    Attributes:
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (AckFrameType):
        delay_ms (int | Unset): How long released records wait. Default: 1000.
        delivery (str | Unset): Queue mode: the delivery of the records. Default: those that this subscription holds.
        done (list[str] | Unset): Queue mode: records that were processed.
        extend (bool | Unset): Restarts the lease of the remaining records. Ordered mode: of the partitions in
            `revoking`.
        failed (list[AckFailure] | Unset): Records to retry. In ordered mode, this commits all earlier records and ends
            the fence.
        fence (int | Unset): Ordered mode: the fence of the `released` record.
        id (str | Unset): A request id that the client chooses. The response repeats it.
        positions (list[AckPosition] | Unset): Ordered mode: commits all records below these positions.
        released (list[str] | Unset): Like `failed`, but no attempt is counted.
    """

    sid: str
    type_: AckFrameType
    delay_ms: int | Unset = UNSET
    delivery: str | Unset = UNSET
    done: list[str] | Unset = UNSET
    extend: bool | Unset = UNSET
    failed: list[AckFailure] | Unset = UNSET
    fence: int | Unset = UNSET
    id: str | Unset = UNSET
    positions: list[AckPosition] | Unset = UNSET
    released: list[str] | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        sid = self.sid

        type_ = self.type_.value

        delay_ms = self.delay_ms

        delivery = self.delivery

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

        fence = self.fence

        id = self.id

        positions: list[dict[str, Any]] | Unset = UNSET
        if not isinstance(self.positions, Unset):
            positions = []
            for positions_item_data in self.positions:
                positions_item = positions_item_data.to_dict()
                positions.append(positions_item)

        released: list[str] | Unset = UNSET
        if not isinstance(self.released, Unset):
            released = self.released

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "sid": sid,
                "type": type_,
            }
        )
        if delay_ms is not UNSET:
            field_dict["delayMs"] = delay_ms
        if delivery is not UNSET:
            field_dict["delivery"] = delivery
        if done is not UNSET:
            field_dict["done"] = done
        if extend is not UNSET:
            field_dict["extend"] = extend
        if failed is not UNSET:
            field_dict["failed"] = failed
        if fence is not UNSET:
            field_dict["fence"] = fence
        if id is not UNSET:
            field_dict["id"] = id
        if positions is not UNSET:
            field_dict["positions"] = positions
        if released is not UNSET:
            field_dict["released"] = released

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.ack_failure import AckFailure
        from ..models.ack_position import AckPosition

        d = dict(src_dict)
        sid = d.pop("sid")

        type_ = AckFrameType(d.pop("type"))

        delay_ms = d.pop("delayMs", UNSET)

        delivery = d.pop("delivery", UNSET)

        done = cast(list[str], d.pop("done", UNSET))

        extend = d.pop("extend", UNSET)

        _failed = d.pop("failed", UNSET)
        failed: list[AckFailure] | Unset = UNSET
        if _failed is not UNSET:
            failed = []
            for failed_item_data in _failed:
                failed_item = AckFailure.from_dict(failed_item_data)

                failed.append(failed_item)

        fence = d.pop("fence", UNSET)

        id = d.pop("id", UNSET)

        _positions = d.pop("positions", UNSET)
        positions: list[AckPosition] | Unset = UNSET
        if _positions is not UNSET:
            positions = []
            for positions_item_data in _positions:
                positions_item = AckPosition.from_dict(positions_item_data)

                positions.append(positions_item)

        released = cast(list[str], d.pop("released", UNSET))

        ack_frame = cls(
            sid=sid,
            type_=type_,
            delay_ms=delay_ms,
            delivery=delivery,
            done=done,
            extend=extend,
            failed=failed,
            fence=fence,
            id=id,
            positions=positions,
            released=released,
        )

        return ack_frame
