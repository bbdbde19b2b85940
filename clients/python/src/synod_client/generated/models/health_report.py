from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.health_certificate import HealthCertificate
    from ..models.health_condition import HealthCondition


T = TypeVar("T", bound="HealthReport")


@_attrs_define
class HealthReport:
    """
    Attributes:
        certificates (list[HealthCertificate]): Of its ports that have TLS.
        conditions (list[HealthCondition]): Its unhealthy states, except those of peers and links.
        encryption (str): How it connects to other brokers: `certificates`, `secret`, `plaintext` or `loopback`.
        fingerprints (list[str]): Of its cluster secrets. It signs with the first.
        ready (bool): Whether its `/readyz` passes.
        unheard (list[str]): The members whose heartbeats do not arrive.
        controller (str | Unset): Omitted if the broker reaches none. Example: 1.
        reason (str | Unset): Why it is not ready.
    """

    certificates: list[HealthCertificate]
    conditions: list[HealthCondition]
    encryption: str
    fingerprints: list[str]
    ready: bool
    unheard: list[str]
    controller: str | Unset = UNSET
    reason: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        certificates = []
        for certificates_item_data in self.certificates:
            certificates_item = certificates_item_data.to_dict()
            certificates.append(certificates_item)

        conditions = []
        for conditions_item_data in self.conditions:
            conditions_item = conditions_item_data.to_dict()
            conditions.append(conditions_item)

        encryption = self.encryption

        fingerprints = self.fingerprints

        ready = self.ready

        unheard = self.unheard

        controller = self.controller

        reason = self.reason

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "certificates": certificates,
                "conditions": conditions,
                "encryption": encryption,
                "fingerprints": fingerprints,
                "ready": ready,
                "unheard": unheard,
            }
        )
        if controller is not UNSET:
            field_dict["controller"] = controller
        if reason is not UNSET:
            field_dict["reason"] = reason

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.health_certificate import HealthCertificate
        from ..models.health_condition import HealthCondition

        d = dict(src_dict)
        certificates = []
        _certificates = d.pop("certificates")
        for certificates_item_data in _certificates:
            certificates_item = HealthCertificate.from_dict(certificates_item_data)

            certificates.append(certificates_item)

        conditions = []
        _conditions = d.pop("conditions")
        for conditions_item_data in _conditions:
            conditions_item = HealthCondition.from_dict(conditions_item_data)

            conditions.append(conditions_item)

        encryption = d.pop("encryption")

        fingerprints = cast(list[str], d.pop("fingerprints"))

        ready = d.pop("ready")

        unheard = cast(list[str], d.pop("unheard"))

        controller = d.pop("controller", UNSET)

        reason = d.pop("reason", UNSET)

        health_report = cls(
            certificates=certificates,
            conditions=conditions,
            encryption=encryption,
            fingerprints=fingerprints,
            ready=ready,
            unheard=unheard,
            controller=controller,
            reason=reason,
        )

        health_report.additional_properties = d
        return health_report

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
