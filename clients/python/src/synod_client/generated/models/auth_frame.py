from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..models.auth_frame_type import AuthFrameType

T = TypeVar("T", bound="AuthFrame")


@_attrs_define
class AuthFrame:
    """Gives the session its credentials, or renews them for the same principal. The response is `authenticated` or
    `error`. If the handshake had no credentials and the cluster needs some, this must be the first frame.

        Attributes:
            id (str): A request id that the client chooses. The response repeats it.
            token (str): A key, a token or a JWT.
            type_ (AuthFrameType):
    """

    id: str
    token: str
    type_: AuthFrameType

    def to_dict(self) -> dict[str, Any]:
        id = self.id

        token = self.token

        type_ = self.type_.value

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "id": id,
                "token": token,
                "type": type_,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        id = d.pop("id")

        token = d.pop("token")

        type_ = AuthFrameType(d.pop("type"))

        auth_frame = cls(
            id=id,
            token=token,
            type_=type_,
        )

        return auth_frame
