from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.unfinished_record import UnfinishedRecord


T = TypeVar("T", bound="UnfinishedRecordList")


@_attrs_define
class UnfinishedRecordList:
    """
    Attributes:
        items (list[UnfinishedRecord]):
        total (int): The records on all pages.
        next_page_token (str | Unset): The `pageToken` for the next page. Omitted on the last page.
    """

    items: list[UnfinishedRecord]
    total: int
    next_page_token: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        items = []
        for items_item_data in self.items:
            items_item = items_item_data.to_dict()
            items.append(items_item)

        total = self.total

        next_page_token = self.next_page_token

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "items": items,
                "total": total,
            }
        )
        if next_page_token is not UNSET:
            field_dict["nextPageToken"] = next_page_token

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.unfinished_record import UnfinishedRecord

        d = dict(src_dict)
        items = []
        _items = d.pop("items")
        for items_item_data in _items:
            items_item = UnfinishedRecord.from_dict(items_item_data)

            items.append(items_item)

        total = d.pop("total")

        next_page_token = d.pop("nextPageToken", UNSET)

        unfinished_record_list = cls(
            items=items,
            total=total,
            next_page_token=next_page_token,
        )

        unfinished_record_list.additional_properties = d
        return unfinished_record_list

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
