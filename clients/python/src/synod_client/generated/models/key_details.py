from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.limits import Limits


T = TypeVar("T", bound="KeyDetails")


@_attrs_define
class KeyDetails:
    """
    Attributes:
        grants (list[str]): What the key allows. Example: ['read:orders-*'].
        id (str): The 12 characters after `synod_key_`, or `anonymous` for callers without credentials. Example:
            KijqdREQEUr1.
        limits (Limits): An omitted limit means unlimited.
        name (str): A label for people. It need not be unique.
        created_at (datetime.datetime | Unset): When the key was created. Example: 2026-01-31 12:00:00+00:00.
        expires_at (datetime.datetime | Unset): When the key expires. Example: 2026-01-31 12:00:00+00:00.
        last_used_at (datetime.datetime | Unset): When the key or one of its tokens was last used, to within a second.
            Brokers forget it when they restart. Example: 2026-01-31 12:00:00+00:00.
    """

    grants: list[str]
    id: str
    limits: Limits
    name: str
    created_at: datetime.datetime | Unset = UNSET
    expires_at: datetime.datetime | Unset = UNSET
    last_used_at: datetime.datetime | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        grants = self.grants

        id = self.id

        limits = self.limits.to_dict()

        name = self.name

        created_at: str | Unset = UNSET
        if not isinstance(self.created_at, Unset):
            created_at = self.created_at.isoformat()

        expires_at: str | Unset = UNSET
        if not isinstance(self.expires_at, Unset):
            expires_at = self.expires_at.isoformat()

        last_used_at: str | Unset = UNSET
        if not isinstance(self.last_used_at, Unset):
            last_used_at = self.last_used_at.isoformat()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "grants": grants,
                "id": id,
                "limits": limits,
                "name": name,
            }
        )
        if created_at is not UNSET:
            field_dict["createdAt"] = created_at
        if expires_at is not UNSET:
            field_dict["expiresAt"] = expires_at
        if last_used_at is not UNSET:
            field_dict["lastUsedAt"] = last_used_at

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.limits import Limits

        d = dict(src_dict)
        grants = cast(list[str], d.pop("grants"))

        id = d.pop("id")

        limits = Limits.from_dict(d.pop("limits"))

        name = d.pop("name")

        _created_at = d.pop("createdAt", UNSET)
        created_at: datetime.datetime | Unset
        if isinstance(_created_at, Unset):
            created_at = UNSET
        else:
            created_at = datetime.datetime.fromisoformat(_created_at)

        _expires_at = d.pop("expiresAt", UNSET)
        expires_at: datetime.datetime | Unset
        if isinstance(_expires_at, Unset):
            expires_at = UNSET
        else:
            expires_at = datetime.datetime.fromisoformat(_expires_at)

        _last_used_at = d.pop("lastUsedAt", UNSET)
        last_used_at: datetime.datetime | Unset
        if isinstance(_last_used_at, Unset):
            last_used_at = UNSET
        else:
            last_used_at = datetime.datetime.fromisoformat(_last_used_at)

        key_details = cls(
            grants=grants,
            id=id,
            limits=limits,
            name=name,
            created_at=created_at,
            expires_at=expires_at,
            last_used_at=last_used_at,
        )

        key_details.additional_properties = d
        return key_details

    @property
    def additional_keys(self) -> list[str]:
        return list(self.additional_properties.keys())

    def __getitem__(self, key: str) -> Any:
        return self.additional_properties[key]

    def __setitem__(self, key: str, value: Any) -> None:
        self.additional_properties[key] = value

    def __delitem__(self, key: str) -> None:
        del self.additional_properties[key]

    def __contains__(self, key: str) -> bool:
        return key in self.additional_properties
