from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.cluster_dev import ClusterDev


T = TypeVar("T", bound="Cluster")


@_attrs_define
class Cluster:
    """
    Attributes:
        alive_count (int): The number of live brokers.
        broker (str): The responding broker. Example: 1.
        broker_count (int): The number of brokers.
        fenced_brokers (list[str]): Brokers that are reachable but excluded from voting. `GET /v1/brokers` gives the
            reasons.
        id (str): The cluster’s id.
        name (str): Its name for people. Until one is set, it is made from the id.
        version (str): The version of the responding broker.
        controller (str | Unset): The leader of the metadata group. Omitted while there is none. Example: 1.
        dev (ClusterDev | Unset): Present only under `synod dev`, where `POST /v1/brokers/{broker}/kill` works.
        feature_level (int | Unset): The active feature level. Absent while the broker is starting.
    """

    alive_count: int
    broker: str
    broker_count: int
    fenced_brokers: list[str]
    id: str
    name: str
    version: str
    controller: str | Unset = UNSET
    dev: ClusterDev | Unset = UNSET
    feature_level: int | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        alive_count = self.alive_count

        broker = self.broker

        broker_count = self.broker_count

        fenced_brokers = self.fenced_brokers

        id = self.id

        name = self.name

        version = self.version

        controller = self.controller

        dev: dict[str, Any] | Unset = UNSET
        if not isinstance(self.dev, Unset):
            dev = self.dev.to_dict()

        feature_level = self.feature_level

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "aliveCount": alive_count,
                "broker": broker,
                "brokerCount": broker_count,
                "fencedBrokers": fenced_brokers,
                "id": id,
                "name": name,
                "version": version,
            }
        )
        if controller is not UNSET:
            field_dict["controller"] = controller
        if dev is not UNSET:
            field_dict["dev"] = dev
        if feature_level is not UNSET:
            field_dict["featureLevel"] = feature_level

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.cluster_dev import ClusterDev

        d = dict(src_dict)
        alive_count = d.pop("aliveCount")

        broker = d.pop("broker")

        broker_count = d.pop("brokerCount")

        fenced_brokers = cast(list[str], d.pop("fencedBrokers"))

        id = d.pop("id")

        name = d.pop("name")

        version = d.pop("version")

        controller = d.pop("controller", UNSET)

        _dev = d.pop("dev", UNSET)
        dev: ClusterDev | Unset
        if isinstance(_dev, Unset):
            dev = UNSET
        else:
            dev = ClusterDev.from_dict(_dev)

        feature_level = d.pop("featureLevel", UNSET)

        cluster = cls(
            alive_count=alive_count,
            broker=broker,
            broker_count=broker_count,
            fenced_brokers=fenced_brokers,
            id=id,
            name=name,
            version=version,
            controller=controller,
            dev=dev,
            feature_level=feature_level,
        )

        cluster.additional_properties = d
        return cluster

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
