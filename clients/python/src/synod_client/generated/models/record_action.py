from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..models.record_action_action import RecordActionAction
from ..models.record_action_state import RecordActionState
from ..types import UNSET, Unset

T = TypeVar("T", bound="RecordAction")


@_attrs_define
class RecordAction:
    """
    Attributes:
        action (RecordActionAction): `retry` makes waiting records due now. `park` sets waiting or leased records aside.
            `replay` delivers parked records again, starting at attempt 1. `dismiss` treats parked records as done.
        error (str | Unset): Only records whose last failure had this reason, or one that differs only in ids and
            numbers.
        records (list[str] | Unset): The records to change.
        state (RecordActionState | Unset): `leased`: a worker has it. `waiting`: for its next attempt. `parked`: for an
            operator. Example: waiting.
    """

    action: RecordActionAction
    error: str | Unset = UNSET
    records: list[str] | Unset = UNSET
    state: RecordActionState | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        action = self.action.value

        error = self.error

        records: list[str] | Unset = UNSET
        if not isinstance(self.records, Unset):
            records = self.records

        state: str | Unset = UNSET
        if not isinstance(self.state, Unset):
            state = self.state.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "action": action,
            }
        )
        if error is not UNSET:
            field_dict["error"] = error
        if records is not UNSET:
            field_dict["records"] = records
        if state is not UNSET:
            field_dict["state"] = state

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        action = RecordActionAction(d.pop("action"))

        error = d.pop("error", UNSET)

        records = cast(list[str], d.pop("records", UNSET))

        _state = d.pop("state", UNSET)
        state: RecordActionState | Unset
        if isinstance(_state, Unset):
            state = UNSET
        else:
            state = RecordActionState(_state)

        record_action = cls(
            action=action,
            error=error,
            records=records,
            state=state,
        )

        return record_action
