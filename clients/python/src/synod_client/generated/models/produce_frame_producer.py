from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

T = TypeVar("T", bound="ProduceFrameProducer")


@_attrs_define
class ProduceFrameProducer:
    """Makes retries safe. Without `gaps`, all records must go to one partition.

    Attributes:
        epoch (int): A higher epoch fences all lower ones.
        id (str):
        seq (int): Counts the producer’s records in the partition, from 0.
        gaps (bool | Unset): `seq` numbers the whole frame, may skip numbers, and continues across epochs.
    """

    epoch: int
    id: str
    seq: int
    gaps: bool | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        epoch = self.epoch

        id = self.id

        seq = self.seq

        gaps = self.gaps

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "epoch": epoch,
                "id": id,
                "seq": seq,
            }
        )
        if gaps is not UNSET:
            field_dict["gaps"] = gaps

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        d = dict(src_dict)
        epoch = d.pop("epoch")

        id = d.pop("id")

        seq = d.pop("seq")

        gaps = d.pop("gaps", UNSET)

        produce_frame_producer = cls(
            epoch=epoch,
            id=id,
            seq=seq,
            gaps=gaps,
        )

        return produce_frame_producer
