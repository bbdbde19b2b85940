from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.authenticated_frame_type import AuthenticatedFrameType
from ..types import UNSET, Unset

T = TypeVar("T", bound="AuthenticatedFrame")


@_attrs_define
class AuthenticatedFrame:
    """The session now uses the credentials of `auth`.

    Attributes:
        id (str): A request id that the client chooses. The response repeats it.
        principal (str): Identifies the caller. Example: key:KijqdREQEUr1.
        type_ (AuthenticatedFrameType):
        expires_in_ms (int | Unset): The time until the credentials expire. Omitted if they never do.
    """

    id: str
    principal: str
    type_: AuthenticatedFrameType
    expires_in_ms: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        id = self.id

        principal = self.principal

        type_ = self.type_.value

        expires_in_ms = self.expires_in_ms

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "id": id,
                "principal": principal,
                "type": type_,
            }
        )
        if expires_in_ms is not UNSET:
            field_dict["expiresInMs"] = expires_in_ms

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        id = d.pop("id")

        principal = d.pop("principal")

        type_ = AuthenticatedFrameType(d.pop("type"))

        expires_in_ms = d.pop("expiresInMs", UNSET)

        authenticated_frame = cls(
            id=id,
            principal=principal,
            type_=type_,
            expires_in_ms=expires_in_ms,
        )

        return authenticated_frame
