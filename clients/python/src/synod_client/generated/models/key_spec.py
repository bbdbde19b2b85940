from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.limits import Limits


T = TypeVar("T", bound="KeySpec")


@_attrs_define
class KeySpec:
    """
    Attributes:
        grants (list[str]): What the key allows. Example: ['read:orders-*'].
        name (str): A label for people. It need not be unique.
        expires_at (datetime.datetime | Unset): When the key expires. Default: never. Example: 2026-01-31
            12:00:00+00:00.
        limits (Limits | Unset): An omitted limit means unlimited.
    """

    grants: list[str]
    name: str
    expires_at: datetime.datetime | Unset = UNSET
    limits: Limits | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        grants = self.grants

        name = self.name

        expires_at: str | Unset = UNSET
        if not isinstance(self.expires_at, Unset):
            expires_at = self.expires_at.isoformat()

        limits: dict[str, Any] | Unset = UNSET
        if not isinstance(self.limits, Unset):
            limits = self.limits.to_dict()

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "grants": grants,
                "name": name,
            }
        )
        if expires_at is not UNSET:
            field_dict["expiresAt"] = expires_at
        if limits is not UNSET:
            field_dict["limits"] = limits

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.limits import Limits

        d = dict(src_dict)
        grants = cast(list[str], d.pop("grants"))

        name = d.pop("name")

        _expires_at = d.pop("expiresAt", UNSET)
        expires_at: datetime.datetime | Unset
        if isinstance(_expires_at, Unset):
            expires_at = UNSET
        else:
            expires_at = datetime.datetime.fromisoformat(_expires_at)

        _limits = d.pop("limits", UNSET)
        limits: Limits | Unset
        if isinstance(_limits, Unset):
            limits = UNSET
        else:
            limits = Limits.from_dict(_limits)

        key_spec = cls(
            grants=grants,
            name=name,
            expires_at=expires_at,
            limits=limits,
        )

        return key_spec
