from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar, cast

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="RecoveryRequest")


@_attrs_define
class RecoveryRequest:
    """
    Attributes:
        dry_run (bool): Only shows what a recovery would do.
        lost (list[str] | Unset): The ids of exactly the brokers that are lost. Only a dry run may omit them.
    """

    dry_run: bool
    lost: list[str] | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        dry_run = self.dry_run

        lost: list[str] | Unset = UNSET
        if not isinstance(self.lost, Unset):
            lost = self.lost

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "dryRun": dry_run,
            }
        )
        if lost is not UNSET:
            field_dict["lost"] = lost

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        dry_run = d.pop("dryRun")

        lost = cast(list[str], d.pop("lost", UNSET))

        recovery_request = cls(
            dry_run=dry_run,
            lost=lost,
        )

        return recovery_request
