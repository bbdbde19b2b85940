from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.limits_change import LimitsChange


T = TypeVar("T", bound="KeyChange")


@_attrs_define
class KeyChange:
    """
    Attributes:
        expires_at (datetime.datetime | None | Unset): When the key expires. `null` means never. Example: 2026-01-31
            12:00:00+00:00.
        grants (list[str] | Unset): Replaces all grants. Example: ['read:orders-*'].
        limits (LimitsChange | Unset): Omitted limits are unchanged. `null` removes a limit.
        name (str | Unset): A label for people. It need not be unique.
    """

    expires_at: datetime.datetime | None | Unset = UNSET
    grants: list[str] | Unset = UNSET
    limits: LimitsChange | Unset = UNSET
    name: str | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        expires_at: None | str | Unset
        if isinstance(self.expires_at, Unset):
            expires_at = UNSET
        elif isinstance(self.expires_at, datetime.datetime):
            expires_at = self.expires_at.isoformat()
        else:
            expires_at = self.expires_at

        grants: list[str] | Unset = UNSET
        if not isinstance(self.grants, Unset):
            grants = self.grants

        limits: dict[str, Any] | Unset = UNSET
        if not isinstance(self.limits, Unset):
            limits = self.limits.to_dict()

        name = self.name

        field_dict: dict[str, Any] = {}

        field_dict.update({})
        if expires_at is not UNSET:
            field_dict["expiresAt"] = expires_at
        if grants is not UNSET:
            field_dict["grants"] = grants
        if limits is not UNSET:
            field_dict["limits"] = limits
        if name is not UNSET:
            field_dict["name"] = name

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.limits_change import LimitsChange

        d = dict(src_dict)

        def _parse_expires_at(data: object) -> datetime.datetime | None | Unset:
            if data is None:
                return data
            if isinstance(data, Unset):
                return data
            try:
                if not isinstance(data, str):
                    raise TypeError()
                expires_at_type_0 = datetime.datetime.fromisoformat(data)

                return expires_at_type_0
            except (TypeError, ValueError, AttributeError, KeyError):
                pass
            return cast(datetime.datetime | None | Unset, data)

        expires_at = _parse_expires_at(d.pop("expiresAt", UNSET))

        grants = cast(list[str], d.pop("grants", UNSET))

        _limits = d.pop("limits", UNSET)
        limits: LimitsChange | Unset
        if isinstance(_limits, Unset):
            limits = UNSET
        else:
            limits = LimitsChange.from_dict(_limits)

        name = d.pop("name", UNSET)

        key_change = cls(
            expires_at=expires_at,
            grants=grants,
            limits=limits,
            name=name,
        )

        return key_change
