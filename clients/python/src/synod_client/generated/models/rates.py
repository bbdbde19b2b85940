from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

if TYPE_CHECKING:
    from ..models.rate_series import RateSeries


T = TypeVar("T", bound="Rates")


@_attrs_define
class Rates:
    """
    Attributes:
        complete_from (datetime.datetime): Values before this time may be too low, because all replicas of a partition
            have restarted. Usually equal to `from`. Example: 2026-01-31 12:00:00+00:00.
        from_ (datetime.datetime): The start of the first step. Example: 2026-01-31 12:00:00+00:00.
        missing_partitions (int): Partitions that are not counted, because none of their replicas responded.
        series (list[RateSeries]):
        step_ms (int): The length of a step.
        to (datetime.datetime): The end of the last step, at most one step ago. Example: 2026-01-31 12:00:00+00:00.
    """

    complete_from: datetime.datetime
    from_: datetime.datetime
    missing_partitions: int
    series: list[RateSeries]
    step_ms: int
    to: datetime.datetime
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        complete_from = self.complete_from.isoformat()

        from_ = self.from_.isoformat()

        missing_partitions = self.missing_partitions

        series = []
        for series_item_data in self.series:
            series_item = series_item_data.to_dict()
            series.append(series_item)

        step_ms = self.step_ms

        to = self.to.isoformat()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "completeFrom": complete_from,
                "from": from_,
                "missingPartitions": missing_partitions,
                "series": series,
                "stepMs": step_ms,
                "to": to,
            }
        )

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.rate_series import RateSeries

        d = dict(src_dict)
        complete_from = datetime.datetime.fromisoformat(d.pop("completeFrom"))

        from_ = datetime.datetime.fromisoformat(d.pop("from"))

        missing_partitions = d.pop("missingPartitions")

        series = []
        _series = d.pop("series")
        for series_item_data in _series:
            series_item = RateSeries.from_dict(series_item_data)

            series.append(series_item)

        step_ms = d.pop("stepMs")

        to = datetime.datetime.fromisoformat(d.pop("to"))

        rates = cls(
            complete_from=complete_from,
            from_=from_,
            missing_partitions=missing_partitions,
            series=series,
            step_ms=step_ms,
            to=to,
        )

        rates.additional_properties = d
        return rates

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
