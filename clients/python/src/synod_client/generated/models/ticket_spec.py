from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="TicketSpec")


@_attrs_define
class TicketSpec:
    """
    Attributes:
        origin (str | Unset): The origin of the page that will use the ticket. Default: the Origin header of this
            request. Without either, the ticket works only for requests that have no Origin.
    """

    origin: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        origin = self.origin

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if origin is not UNSET:
            field_dict["origin"] = origin

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        origin = d.pop("origin", UNSET)

        ticket_spec = cls(
            origin=origin,
        )

        return ticket_spec
