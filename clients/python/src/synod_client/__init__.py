"""Client of Synod, a replicated, durable message log."""

from .access import Token
from .client import SynodClient
from .groups.failure import PermanentFailure
from .groups.link import GroupMode
from .groups.loop import GroupSubscription
from .groups.record import GroupRecord
from .ingest import IngestResult
from .problem import NoResponse, SynodError, SynodProblem
from .records import Batch, NewRecord, Page, Receipt, Record
from .session import Credit
from .subscription import BatchSubscription, Subscription

__all__ = [
    "Batch",
    "BatchSubscription",
    "Credit",
    "GroupMode",
    "GroupRecord",
    "GroupSubscription",
    "IngestResult",
    "NewRecord",
    "NoResponse",
    "Page",
    "PermanentFailure",
    "Receipt",
    "Record",
    "Subscription",
    "SynodClient",
    "SynodError",
    "SynodProblem",
    "Token",
]
