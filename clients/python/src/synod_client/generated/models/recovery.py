from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.recovery_metadata import RecoveryMetadata
    from ..models.recovery_partitions_item import RecoveryPartitionsItem


T = TypeVar("T", bound="Recovery")


@_attrs_define
class Recovery:
    """
    Attributes:
        healthy_count (int): The number of partitions that have a majority. They lose nothing.
        lost (list[str]): The brokers that do not respond, or have lost their store.
        partitions (list[RecoveryPartitionsItem]): The partitions without a majority.
        metadata (RecoveryMetadata | Unset): Omitted if the metadata has a majority.
        operation (str | Unset): The operation that records the recovery. Omitted in a dry run.
    """

    healthy_count: int
    lost: list[str]
    partitions: list[RecoveryPartitionsItem]
    metadata: RecoveryMetadata | Unset = UNSET
    operation: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        healthy_count = self.healthy_count

        lost = self.lost

        partitions = []
        for partitions_item_data in self.partitions:
            partitions_item = partitions_item_data.to_dict()
            partitions.append(partitions_item)

        metadata: dict[str, Any] | Unset = UNSET
        if not isinstance(self.metadata, Unset):
            metadata = self.metadata.to_dict()

        operation = self.operation

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "healthyCount": healthy_count,
                "lost": lost,
                "partitions": partitions,
            }
        )
        if metadata is not UNSET:
            field_dict["metadata"] = metadata
        if operation is not UNSET:
            field_dict["operation"] = operation

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.recovery_metadata import RecoveryMetadata
        from ..models.recovery_partitions_item import RecoveryPartitionsItem

        d = dict(src_dict)
        healthy_count = d.pop("healthyCount")

        lost = cast(list[str], d.pop("lost"))

        partitions = []
        _partitions = d.pop("partitions")
        for partitions_item_data in _partitions:
            partitions_item = RecoveryPartitionsItem.from_dict(partitions_item_data)

            partitions.append(partitions_item)

        _metadata = d.pop("metadata", UNSET)
        metadata: RecoveryMetadata | Unset
        if isinstance(_metadata, Unset):
            metadata = UNSET
        else:
            metadata = RecoveryMetadata.from_dict(_metadata)

        operation = d.pop("operation", UNSET)

        recovery = cls(
            healthy_count=healthy_count,
            lost=lost,
            partitions=partitions,
            metadata=metadata,
            operation=operation,
        )

        recovery.additional_properties = d
        return recovery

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
