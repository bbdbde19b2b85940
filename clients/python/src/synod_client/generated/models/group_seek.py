from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="GroupSeek")


@_attrs_define
class GroupSeek:
    """
    Attributes:
        to (str): `earliest`, `latest`, `-N`, `time:RFC3339`, `cursor:…`, an offset (single partition only), or
            `0@17,1@12`, which moves only the partitions that it names.
        dry_run (bool | Unset): Show the result, but change nothing.
        partitions (list[int] | Unset): Move only these partitions.
    """

    to: str
    dry_run: bool | Unset = UNSET
    partitions: list[int] | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        to = self.to

        dry_run = self.dry_run

        partitions: list[int] | Unset = UNSET
        if not isinstance(self.partitions, Unset):
            partitions = self.partitions

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "to": to,
            }
        )
        if dry_run is not UNSET:
            field_dict["dryRun"] = dry_run
        if partitions is not UNSET:
            field_dict["partitions"] = partitions

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        to = d.pop("to")

        dry_run = d.pop("dryRun", UNSET)

        partitions = cast(list[int], d.pop("partitions", UNSET))

        group_seek = cls(
            to=to,
            dry_run=dry_run,
            partitions=partitions,
        )

        return group_seek
