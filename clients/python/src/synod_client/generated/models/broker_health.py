from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.failed_probe import FailedProbe
    from ..models.health_report import HealthReport


T = TypeVar("T", bound="BrokerHealth")


@_attrs_define
class BrokerHealth:
    """
    Attributes:
        id (str): The broker’s id. Example: 1.
        failed_probes (list[FailedProbe] | Unset): Its links that carry heartbeats, but not requests. Omitted if that is
            unknown.
        report (HealthReport | Unset):
    """

    id: str
    failed_probes: list[FailedProbe] | Unset = UNSET
    report: HealthReport | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        id = self.id

        failed_probes: list[dict[str, Any]] | Unset = UNSET
        if not isinstance(self.failed_probes, Unset):
            failed_probes = []
            for failed_probes_item_data in self.failed_probes:
                failed_probes_item = failed_probes_item_data.to_dict()
                failed_probes.append(failed_probes_item)

        report: dict[str, Any] | Unset = UNSET
        if not isinstance(self.report, Unset):
            report = self.report.to_dict()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "id": id,
            }
        )
        if failed_probes is not UNSET:
            field_dict["failedProbes"] = failed_probes
        if report is not UNSET:
            field_dict["report"] = report

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.failed_probe import FailedProbe
        from ..models.health_report import HealthReport

        d = dict(src_dict)
        id = d.pop("id")

        _failed_probes = d.pop("failedProbes", UNSET)
        failed_probes: list[FailedProbe] | Unset = UNSET
        if _failed_probes is not UNSET:
            failed_probes = []
            for failed_probes_item_data in _failed_probes:
                failed_probes_item = FailedProbe.from_dict(failed_probes_item_data)

                failed_probes.append(failed_probes_item)

        _report = d.pop("report", UNSET)
        report: HealthReport | Unset
        if isinstance(_report, Unset):
            report = UNSET
        else:
            report = HealthReport.from_dict(_report)

        broker_health = cls(
            id=id,
            failed_probes=failed_probes,
            report=report,
        )

        broker_health.additional_properties = d
        return broker_health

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
