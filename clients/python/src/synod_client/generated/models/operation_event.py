from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.operation_event_type import OperationEventType

if TYPE_CHECKING:
    from ..models.operation import Operation


T = TypeVar("T", bound="OperationEvent")


@_attrs_define
class OperationEvent:
    """An operation has begun or ended. It needs the grant `observe`.

    Attributes:
        operation (Operation):
        time (datetime.datetime): When it happened. Example: 2026-01-31 12:00:00+00:00.
        type_ (OperationEventType):
    """

    operation: Operation
    time: datetime.datetime
    type_: OperationEventType

    def to_dict(self) -> dict[str, Any]:
        operation = self.operation.to_dict()

        time = self.time.isoformat()

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "operation": operation,
                "time": time,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.operation import Operation

        d = dict(src_dict)
        operation = Operation.from_dict(d.pop("operation"))

        time = datetime.datetime.fromisoformat(d.pop("time"))

        type_ = OperationEventType(d.pop("type"))

        operation_event = cls(
            operation=operation,
            time=time,
            type_=type_,
        )

        return operation_event
