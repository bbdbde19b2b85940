from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.reset_frame_reason import ResetFrameReason
from ..models.reset_frame_type import ResetFrameType
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.session_position import SessionPosition


T = TypeVar("T", bound="ResetFrame")


@_attrs_define
class ResetFrame:
    """The next records were trimmed. The subscription continues at the earliest remaining record.

    Attributes:
        epoch (int): Starts at 0 and increases whenever a seek or reset moves the subscription.
        lost (int): Records that were trimmed before they were sent.
        reason (ResetFrameReason):
        resume_from (list[SessionPosition]):
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        type_ (ResetFrameType):
        cursor (str | Unset): The position after this frame. Omitted only for a group.
    """

    epoch: int
    lost: int
    reason: ResetFrameReason
    resume_from: list[SessionPosition]
    sid: str
    type_: ResetFrameType
    cursor: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        epoch = self.epoch

        lost = self.lost

        reason = self.reason.value

        resume_from = []
        for resume_from_item_data in self.resume_from:
            resume_from_item = resume_from_item_data.to_dict()
            resume_from.append(resume_from_item)

        sid = self.sid

        type_ = self.type_.value

        cursor = self.cursor

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "epoch": epoch,
                "lost": lost,
                "reason": reason,
                "resumeFrom": resume_from,
                "sid": sid,
                "type": type_,
            }
        )
        if cursor is not UNSET:
            field_dict["cursor"] = cursor

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.session_position import SessionPosition

        d = dict(src_dict)
        epoch = d.pop("epoch")

        lost = d.pop("lost")

        reason = ResetFrameReason(d.pop("reason"))

        resume_from = []
        _resume_from = d.pop("resumeFrom")
        for resume_from_item_data in _resume_from:
            resume_from_item = SessionPosition.from_dict(resume_from_item_data)

            resume_from.append(resume_from_item)

        sid = d.pop("sid")

        type_ = ResetFrameType(d.pop("type"))

        cursor = d.pop("cursor", UNSET)

        reset_frame = cls(
            epoch=epoch,
            lost=lost,
            reason=reason,
            resume_from=resume_from,
            sid=sid,
            type_=type_,
            cursor=cursor,
        )

        return reset_frame
