from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.subscription_state_credit_left import SubscriptionStateCreditLeft


T = TypeVar("T", bound="SubscriptionState")


@_attrs_define
class SubscriptionState:
    """
    Attributes:
        credit_left (SubscriptionStateCreditLeft):
        high_watermark (int): The sum of its partitions’ high watermarks, as of their last read.
        lag (int): Records that are known and not yet sent.
        sid (str): A subscription id that the client chooses. It must be unique within the session. Example: a.
        lease_ms (int | Unset): Groups only: the lease. Reconnect if no frame arrives for half of it.
        timeout_ms (int | Unset): Groups only: how long one attempt may take, if there is a limit.
    """

    credit_left: SubscriptionStateCreditLeft
    high_watermark: int
    lag: int
    sid: str
    lease_ms: int | Unset = UNSET
    timeout_ms: int | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        credit_left = self.credit_left.to_dict()

        high_watermark = self.high_watermark

        lag = self.lag

        sid = self.sid

        lease_ms = self.lease_ms

        timeout_ms = self.timeout_ms

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "creditLeft": credit_left,
                "highWatermark": high_watermark,
                "lag": lag,
                "sid": sid,
            }
        )
        if lease_ms is not UNSET:
            field_dict["leaseMs"] = lease_ms
        if timeout_ms is not UNSET:
            field_dict["timeoutMs"] = timeout_ms

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.subscription_state_credit_left import SubscriptionStateCreditLeft

        d = dict(src_dict)
        credit_left = SubscriptionStateCreditLeft.from_dict(d.pop("creditLeft"))

        high_watermark = d.pop("highWatermark")

        lag = d.pop("lag")

        sid = d.pop("sid")

        lease_ms = d.pop("leaseMs", UNSET)

        timeout_ms = d.pop("timeoutMs", UNSET)

        subscription_state = cls(
            credit_left=credit_left,
            high_watermark=high_watermark,
            lag=lag,
            sid=sid,
            lease_ms=lease_ms,
            timeout_ms=timeout_ms,
        )

        return subscription_state
