"""Client of Synod, a replicated, durable message log."""

from .access import Token
from .client import SynodClient
from .groups.failure import PermanentFailure
from .groups.link import GroupMode
from .groups.loop import GroupSubscription
from .groups.record import GroupRecord
from .ingest import IngestResult
from .jobs import Jobs, JobStatus
from .pattern import PatternSubscription
from .problem import InvalidValue, NoResponse, SynodError, SynodProblem
from .records import Batch, NewRecord, Page, Receipt, Record
from .schedules import Schedule, ScheduleReceipt, Schedules
from .selection import Selection
from .session import Credit
from .subscription import BatchSubscription, Subscription
from .table import Table
from .trace import in_trace_of
from .values import LatestValue, ValueReceipt, Values
from .writer import Writer

__all__ = [
    "Batch",
    "BatchSubscription",
    "Credit",
    "GroupMode",
    "GroupRecord",
    "GroupSubscription",
    "IngestResult",
    "InvalidValue",
    "JobStatus",
    "Jobs",
    "LatestValue",
    "NewRecord",
    "NoResponse",
    "Page",
    "PatternSubscription",
    "PermanentFailure",
    "Receipt",
    "Record",
    "Schedule",
    "ScheduleReceipt",
    "Schedules",
    "Selection",
    "Subscription",
    "SynodClient",
    "SynodError",
    "SynodProblem",
    "Table",
    "Token",
    "ValueReceipt",
    "Values",
    "Writer",
    "in_trace_of",
]
