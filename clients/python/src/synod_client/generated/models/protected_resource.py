from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

T = TypeVar("T", bound="ProtectedResource")


@_attrs_define
class ProtectedResource:
    """
    Attributes:
        bearer_methods_supported (list[str]): Always `header`.
        resource (str): The URL of this broker.
        authorization_servers (list[str] | Unset): The issuers that publish their keys.
    """

    bearer_methods_supported: list[str]
    resource: str
    authorization_servers: list[str] | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        bearer_methods_supported = self.bearer_methods_supported

        resource = self.resource

        authorization_servers: list[str] | Unset = UNSET
        if not isinstance(self.authorization_servers, Unset):
            authorization_servers = self.authorization_servers

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "bearer_methods_supported": bearer_methods_supported,
                "resource": resource,
            }
        )
        if authorization_servers is not UNSET:
            field_dict["authorization_servers"] = authorization_servers

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        bearer_methods_supported = cast(list[str], d.pop("bearer_methods_supported"))

        resource = d.pop("resource")

        authorization_servers = cast(list[str], d.pop("authorization_servers", UNSET))

        protected_resource = cls(
            bearer_methods_supported=bearer_methods_supported,
            resource=resource,
            authorization_servers=authorization_servers,
        )

        protected_resource.additional_properties = d
        return protected_resource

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
