from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="TokenSpec")


@_attrs_define
class TokenSpec:
    """
    Attributes:
        expires_in_ms (int | Unset): The lifetime. Default: one hour.
        grants (list[str] | Unset): A subset of the key’s grants. Default: all of them. Example: ['read:orders-*'].
        subject (str | Unset): Names the token’s user in the audit log: up to 128 ASCII characters without spaces.
    """

    expires_in_ms: int | Unset = UNSET
    grants: list[str] | Unset = UNSET
    subject: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        expires_in_ms = self.expires_in_ms

        grants: list[str] | Unset = UNSET
        if not isinstance(self.grants, Unset):
            grants = self.grants

        subject = self.subject

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if expires_in_ms is not UNSET:
            field_dict["expiresInMs"] = expires_in_ms
        if grants is not UNSET:
            field_dict["grants"] = grants
        if subject is not UNSET:
            field_dict["subject"] = subject

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        expires_in_ms = d.pop("expiresInMs", UNSET)

        grants = cast(list[str], d.pop("grants", UNSET))

        subject = d.pop("subject", UNSET)

        token_spec = cls(
            expires_in_ms=expires_in_ms,
            grants=grants,
            subject=subject,
        )

        return token_spec
