from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.group_summary import GroupSummary
    from ..models.group_totals import GroupTotals


T = TypeVar("T", bound="GroupList")


@_attrs_define
class GroupList:
    """
    Attributes:
        items (list[GroupSummary]):
        incomplete (bool | Unset): `true` if groups may be missing from this page, because the brokers that store them
            are unavailable.
        next_page_token (str | Unset): The `pageToken` for the next page. Omitted on the last page.
        totals (GroupTotals | Unset): Of all pages. Present with `sort=state`.
    """

    items: list[GroupSummary]
    incomplete: bool | Unset = UNSET
    next_page_token: str | Unset = UNSET
    totals: GroupTotals | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        items = []
        for items_item_data in self.items:
            items_item = items_item_data.to_dict()
            items.append(items_item)

        incomplete = self.incomplete

        next_page_token = self.next_page_token

        totals: dict[str, Any] | Unset = UNSET
        if not isinstance(self.totals, Unset):
            totals = self.totals.to_dict()

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "items": items,
            }
        )
        if incomplete is not UNSET:
            field_dict["incomplete"] = incomplete
        if next_page_token is not UNSET:
            field_dict["nextPageToken"] = next_page_token
        if totals is not UNSET:
            field_dict["totals"] = totals

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.group_summary import GroupSummary
        from ..models.group_totals import GroupTotals

        d = dict(src_dict)
        items = []
        _items = d.pop("items")
        for items_item_data in _items:
            items_item = GroupSummary.from_dict(items_item_data)

            items.append(items_item)

        incomplete = d.pop("incomplete", UNSET)

        next_page_token = d.pop("nextPageToken", UNSET)

        _totals = d.pop("totals", UNSET)
        totals: GroupTotals | Unset
        if isinstance(_totals, Unset):
            totals = UNSET
        else:
            totals = GroupTotals.from_dict(_totals)

        group_list = cls(
            items=items,
            incomplete=incomplete,
            next_page_token=next_page_token,
            totals=totals,
        )

        group_list.additional_properties = d
        return group_list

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
