from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..models.unpark_all import UnparkAll
from ..types import UNSET, Unset

T = TypeVar("T", bound="Unpark")


@_attrs_define
class Unpark:
    """
    Attributes:
        all_ (UnparkAll | Unset): Instead of the lists: what to do with all parked records.
        dismiss (list[str] | Unset): Treat these records as done.
        replay (list[str] | Unset): Deliver these records again, starting at attempt 1.
    """

    all_: UnparkAll | Unset = UNSET
    dismiss: list[str] | Unset = UNSET
    replay: list[str] | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        all_: str | Unset = UNSET
        if not isinstance(self.all_, Unset):
            all_ = self.all_.value

        dismiss: list[str] | Unset = UNSET
        if not isinstance(self.dismiss, Unset):
            dismiss = self.dismiss

        replay: list[str] | Unset = UNSET
        if not isinstance(self.replay, Unset):
            replay = self.replay

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if all_ is not UNSET:
            field_dict["all"] = all_
        if dismiss is not UNSET:
            field_dict["dismiss"] = dismiss
        if replay is not UNSET:
            field_dict["replay"] = replay

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        _all_ = d.pop("all", UNSET)
        all_: UnparkAll | Unset
        if isinstance(_all_, Unset):
            all_ = UNSET
        else:
            all_ = UnparkAll(_all_)

        dismiss = cast(list[str], d.pop("dismiss", UNSET))

        replay = cast(list[str], d.pop("replay", UNSET))

        unpark = cls(
            all_=all_,
            dismiss=dismiss,
            replay=replay,
        )

        return unpark
