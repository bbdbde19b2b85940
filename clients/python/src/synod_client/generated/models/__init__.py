"""Contains all the data models used in inputs/outputs"""

from .ack_failure import AckFailure
from .ack_frame import AckFrame
from .ack_frame_type import AckFrameType
from .ack_position import AckPosition
from .acked_frame import AckedFrame
from .acked_frame_type import AckedFrameType
from .assigned_frame import AssignedFrame
from .assigned_frame_type import AssignedFrameType
from .auth_frame import AuthFrame
from .auth_frame_type import AuthFrameType
from .authenticated_frame import AuthenticatedFrame
from .authenticated_frame_type import AuthenticatedFrameType
from .batch import Batch
from .batch_receipt import BatchReceipt
from .binary_produce_frame import BinaryProduceFrame
from .binary_produce_frame_producer import BinaryProduceFrameProducer
from .binary_produce_frame_type import BinaryProduceFrameType
from .binary_record import BinaryRecord
from .binary_record_form import BinaryRecordForm
from .binary_record_headers import BinaryRecordHeaders
from .binary_record_headers_base_64 import BinaryRecordHeadersBase64
from .binary_record_input import BinaryRecordInput
from .binary_record_input_form import BinaryRecordInputForm
from .binary_record_input_headers import BinaryRecordInputHeaders
from .binary_record_input_headers_base_64 import BinaryRecordInputHeadersBase64
from .binary_records_frame import BinaryRecordsFrame
from .broker import Broker
from .broker_disk import BrokerDisk
from .broker_event import BrokerEvent
from .broker_event_cause import BrokerEventCause
from .broker_event_state import BrokerEventState
from .broker_event_type import BrokerEventType
from .broker_health import BrokerHealth
from .broker_lag import BrokerLag
from .broker_list import BrokerList
from .broker_membership import BrokerMembership
from .broker_state import BrokerState
from .caller import Caller
from .changed_issuer import ChangedIssuer
from .changed_key import ChangedKey
from .cluster import Cluster
from .cluster_change import ClusterChange
from .cluster_dev import ClusterDev
from .cluster_health import ClusterHealth
from .controller_event import ControllerEvent
from .controller_event_reason import ControllerEventReason
from .controller_event_type import ControllerEventType
from .created_key import CreatedKey
from .credit_frame import CreditFrame
from .credit_frame_type import CreditFrameType
from .drain_frame import DrainFrame
from .drain_frame_type import DrainFrameType
from .end_frame import EndFrame
from .end_frame_type import EndFrameType
from .error_code import ErrorCode
from .error_frame import ErrorFrame
from .error_frame_type import ErrorFrameType
from .events_frame import EventsFrame
from .events_frame_type import EventsFrameType
from .expiring_frame import ExpiringFrame
from .expiring_frame_type import ExpiringFrameType
from .failed_probe import FailedProbe
from .failed_probe_outcome import FailedProbeOutcome
from .feed_event import FeedEvent
from .fetch_next_mode import FetchNextMode
from .fetch_records_mode import FetchRecordsMode
from .fetched import Fetched
from .fetched_why import FetchedWhy
from .follow_events_consistency import FollowEventsConsistency
from .follow_events_redirect import FollowEventsRedirect
from .get_asyncapi_json_response_200 import GetAsyncapiJsonResponse200
from .get_offsets_linearizable import GetOffsetsLinearizable
from .get_offsets_redirect import GetOffsetsRedirect
from .get_openapi_json_response_200 import GetOpenapiJsonResponse200
from .get_rates_by import GetRatesBy
from .get_topic_linearizable import GetTopicLinearizable
from .goaway_frame import GoawayFrame
from .goaway_frame_type import GoawayFrameType
from .group_change import GroupChange
from .group_config import GroupConfig
from .group_config_change import GroupConfigChange
from .group_config_change_order import GroupConfigChangeOrder
from .group_config_order import GroupConfigOrder
from .group_error import GroupError
from .group_error_list import GroupErrorList
from .group_info import GroupInfo
from .group_lag import GroupLag
from .group_lag_sample import GroupLagSample
from .group_list import GroupList
from .group_member import GroupMember
from .group_mode import GroupMode
from .group_partition import GroupPartition
from .group_position import GroupPosition
from .group_rates import GroupRates
from .group_seek import GroupSeek
from .group_seek_position import GroupSeekPosition
from .group_seek_result import GroupSeekResult
from .group_spec import GroupSpec
from .group_status import GroupStatus
from .group_status_blocked_by import GroupStatusBlockedBy
from .group_summary import GroupSummary
from .group_summary_blocked_by import GroupSummaryBlockedBy
from .group_totals import GroupTotals
from .group_verdict import GroupVerdict
from .group_verdict_level import GroupVerdictLevel
from .group_verdict_state import GroupVerdictState
from .health import Health
from .health_certificate import HealthCertificate
from .health_condition import HealthCondition
from .health_report import HealthReport
from .health_status import HealthStatus
from .heartbeat_frame import HeartbeatFrame
from .heartbeat_frame_type import HeartbeatFrameType
from .histogram import Histogram
from .ingest_records_acks import IngestRecordsAcks
from .ingest_records_receipts import IngestRecordsReceipts
from .ingest_records_redirect import IngestRecordsRedirect
from .issuer import Issuer
from .issuer_key_status import IssuerKeyStatus
from .issuer_kind import IssuerKind
from .issuer_list import IssuerList
from .issuer_login import IssuerLogin
from .issuer_login_parameters import IssuerLoginParameters
from .issuer_rule import IssuerRule
from .issuer_spec import IssuerSpec
from .json_web_key_set import JsonWebKeySet
from .json_web_key_set_keys_item import JsonWebKeySetKeysItem
from .jwt_algorithm import JwtAlgorithm
from .key import Key
from .key_change import KeyChange
from .key_details import KeyDetails
from .key_list import KeyList
from .key_spec import KeySpec
from .latency import Latency
from .leader_event import LeaderEvent
from .leader_event_reason import LeaderEventReason
from .leader_event_type import LeaderEventType
from .leader_move import LeaderMove
from .leadership import Leadership
from .leadership_reason import LeadershipReason
from .leased_record import LeasedRecord
from .leased_record_headers import LeasedRecordHeaders
from .leased_record_headers_base_64 import LeasedRecordHeadersBase64
from .limits import Limits
from .limits_change import LimitsChange
from .list_group_errors_state import ListGroupErrorsState
from .list_group_records_state import ListGroupRecordsState
from .list_groups_sort import ListGroupsSort
from .list_topic_groups_sort import ListTopicGroupsSort
from .list_topics_sort import ListTopicsSort
from .list_topics_stats import ListTopicsStats
from .listed_header import ListedHeader
from .offsets import Offsets
from .operation import Operation
from .operation_event import OperationEvent
from .operation_event_type import OperationEventType
from .operation_kind import OperationKind
from .operation_list import OperationList
from .operation_state import OperationState
from .page import Page
from .partition import Partition
from .partition_assignment import PartitionAssignment
from .partition_claim import PartitionClaim
from .pause_frame import PauseFrame
from .pause_frame_type import PauseFrameType
from .paxos import Paxos
from .paxos_event import PaxosEvent
from .paxos_event_type import PaxosEventType
from .paxos_role import PaxosRole
from .paxos_step import PaxosStep
from .paxos_step_kind import PaxosStepKind
from .paxos_step_message import PaxosStepMessage
from .paxos_step_role import PaxosStepRole
from .ping_frame import PingFrame
from .ping_frame_type import PingFrameType
from .pong_frame import PongFrame
from .pong_frame_type import PongFrameType
from .problem import Problem
from .problem_errors_item import ProblemErrorsItem
from .problem_side_effects import ProblemSideEffects
from .produce_batch_acks import ProduceBatchAcks
from .produce_batch_redirect import ProduceBatchRedirect
from .produce_frame import ProduceFrame
from .produce_frame_producer import ProduceFrameProducer
from .produce_frame_type import ProduceFrameType
from .produce_record_acks import ProduceRecordAcks
from .produce_record_redirect import ProduceRecordRedirect
from .produced_frame import ProducedFrame
from .produced_frame_type import ProducedFrameType
from .protected_resource import ProtectedResource
from .rate_series import RateSeries
from .rates import Rates
from .read_page_consistency import ReadPageConsistency
from .read_page_redirect import ReadPageRedirect
from .read_record_consistency import ReadRecordConsistency
from .read_record_redirect import ReadRecordRedirect
from .read_topic_consistency import ReadTopicConsistency
from .read_topic_redirect import ReadTopicRedirect
from .rebalance_plan import RebalancePlan
from .rebalance_plan_moves_item import RebalancePlanMovesItem
from .receipt import Receipt
from .record import Record
from .record_action import RecordAction
from .record_action_action import RecordActionAction
from .record_action_state import RecordActionState
from .record_headers import RecordHeaders
from .record_headers_base_64 import RecordHeadersBase64
from .record_input import RecordInput
from .record_input_headers import RecordInputHeaders
from .record_input_headers_base_64 import RecordInputHeadersBase64
from .records_changed import RecordsChanged
from .records_frame import RecordsFrame
from .records_frame_type import RecordsFrameType
from .recovery import Recovery
from .recovery_metadata import RecoveryMetadata
from .recovery_metadata_copy import RecoveryMetadataCopy
from .recovery_partitions_item import RecoveryPartitionsItem
from .recovery_partitions_item_copy import RecoveryPartitionsItemCopy
from .recovery_request import RecoveryRequest
from .release_frame import ReleaseFrame
from .release_frame_type import ReleaseFrameType
from .released_partition import ReleasedPartition
from .remaining import Remaining
from .remove_broker_force import RemoveBrokerForce
from .replica import Replica
from .replica_event import ReplicaEvent
from .replica_event_state import ReplicaEventState
from .replica_event_type import ReplicaEventType
from .replica_state import ReplicaState
from .replicas import Replicas
from .reset_frame import ResetFrame
from .reset_frame_reason import ResetFrameReason
from .reset_frame_type import ResetFrameType
from .revoked_frame import RevokedFrame
from .revoked_frame_reason import RevokedFrameReason
from .revoked_frame_type import RevokedFrameType
from .revoking_frame import RevokingFrame
from .revoking_frame_type import RevokingFrameType
from .rule_outcome import RuleOutcome
from .rule_outcome_kind import RuleOutcomeKind
from .running_record import RunningRecord
from .seek_frame import SeekFrame
from .seek_frame_type import SeekFrameType
from .session_credit import SessionCredit
from .session_group import SessionGroup
from .session_group_ack import SessionGroupAck
from .session_position import SessionPosition
from .session_record import SessionRecord
from .session_record_headers import SessionRecordHeaders
from .session_record_headers_base_64 import SessionRecordHeadersBase64
from .settled import Settled
from .settlement import Settlement
from .settlement_failure import SettlementFailure
from .settlement_rest import SettlementRest
from .slot_run import SlotRun
from .snapshot_broker import SnapshotBroker
from .snapshot_broker_cause import SnapshotBrokerCause
from .snapshot_broker_disk import SnapshotBrokerDisk
from .snapshot_broker_membership import SnapshotBrokerMembership
from .snapshot_broker_state import SnapshotBrokerState
from .snapshot_copies import SnapshotCopies
from .snapshot_event import SnapshotEvent
from .snapshot_event_type import SnapshotEventType
from .snapshot_partition import SnapshotPartition
from .snapshot_topic import SnapshotTopic
from .stage_latencies import StageLatencies
from .stop_check import StopCheck
from .stop_example import StopExample
from .stop_impact import StopImpact
from .stop_impact_counts import StopImpactCounts
from .stream_topic_consistency import StreamTopicConsistency
from .stream_topic_follow import StreamTopicFollow
from .stream_topic_redirect import StreamTopicRedirect
from .stuck_record import StuckRecord
from .subscribe_frame import SubscribeFrame
from .subscribe_frame_type import SubscribeFrameType
from .subscribe_topic_consistency import SubscribeTopicConsistency
from .subscribe_topic_redirect import SubscribeTopicRedirect
from .subscribe_topic_values import SubscribeTopicValues
from .subscribed_frame import SubscribedFrame
from .subscribed_frame_type import SubscribedFrameType
from .subscription_state import SubscriptionState
from .subscription_state_credit_left import SubscriptionStateCreditLeft
from .ticket import Ticket
from .ticket_spec import TicketSpec
from .token import Token
from .token_spec import TokenSpec
from .topic import Topic
from .topic_change import TopicChange
from .topic_config import TopicConfig
from .topic_config_change import TopicConfigChange
from .topic_config_change_cleanup import TopicConfigChangeCleanup
from .topic_config_change_on_full import TopicConfigChangeOnFull
from .topic_config_change_partitioner import TopicConfigChangePartitioner
from .topic_config_cleanup import TopicConfigCleanup
from .topic_config_on_full import TopicConfigOnFull
from .topic_config_partitioner import TopicConfigPartitioner
from .topic_event import TopicEvent
from .topic_event_change import TopicEventChange
from .topic_event_type import TopicEventType
from .topic_list import TopicList
from .topic_page import TopicPage
from .topic_spec import TopicSpec
from .topic_stats import TopicStats
from .topic_summary import TopicSummary
from .topic_totals import TopicTotals
from .trim import Trim
from .trimmed import Trimmed
from .unfinished_record import UnfinishedRecord
from .unfinished_record_headers import UnfinishedRecordHeaders
from .unfinished_record_headers_base_64 import UnfinishedRecordHeadersBase64
from .unfinished_record_list import UnfinishedRecordList
from .unpark import Unpark
from .unpark_all import UnparkAll
from .unparked import Unparked
from .unsubscribe_frame import UnsubscribeFrame
from .unsubscribe_frame_rest import UnsubscribeFrameRest
from .unsubscribe_frame_type import UnsubscribeFrameType
from .watch_frame import WatchFrame
from .watch_frame_feed import WatchFrameFeed
from .watch_frame_type import WatchFrameType
from .welcome_frame import WelcomeFrame
from .welcome_frame_limits import WelcomeFrameLimits
from .welcome_frame_type import WelcomeFrameType

__all__ = (
    "AckFailure",
    "AckFrame",
    "AckFrameType",
    "AckPosition",
    "AckedFrame",
    "AckedFrameType",
    "AssignedFrame",
    "AssignedFrameType",
    "AuthFrame",
    "AuthFrameType",
    "AuthenticatedFrame",
    "AuthenticatedFrameType",
    "Batch",
    "BatchReceipt",
    "BinaryProduceFrame",
    "BinaryProduceFrameProducer",
    "BinaryProduceFrameType",
    "BinaryRecord",
    "BinaryRecordForm",
    "BinaryRecordHeaders",
    "BinaryRecordHeadersBase64",
    "BinaryRecordInput",
    "BinaryRecordInputForm",
    "BinaryRecordInputHeaders",
    "BinaryRecordInputHeadersBase64",
    "BinaryRecordsFrame",
    "Broker",
    "BrokerDisk",
    "BrokerEvent",
    "BrokerEventCause",
    "BrokerEventState",
    "BrokerEventType",
    "BrokerHealth",
    "BrokerLag",
    "BrokerList",
    "BrokerMembership",
    "BrokerState",
    "Caller",
    "ChangedIssuer",
    "ChangedKey",
    "Cluster",
    "ClusterChange",
    "ClusterDev",
    "ClusterHealth",
    "ControllerEvent",
    "ControllerEventReason",
    "ControllerEventType",
    "CreatedKey",
    "CreditFrame",
    "CreditFrameType",
    "DrainFrame",
    "DrainFrameType",
    "EndFrame",
    "EndFrameType",
    "ErrorCode",
    "ErrorFrame",
    "ErrorFrameType",
    "EventsFrame",
    "EventsFrameType",
    "ExpiringFrame",
    "ExpiringFrameType",
    "FailedProbe",
    "FailedProbeOutcome",
    "FeedEvent",
    "FetchNextMode",
    "FetchRecordsMode",
    "Fetched",
    "FetchedWhy",
    "FollowEventsConsistency",
    "FollowEventsRedirect",
    "GetAsyncapiJsonResponse200",
    "GetOffsetsLinearizable",
    "GetOffsetsRedirect",
    "GetOpenapiJsonResponse200",
    "GetRatesBy",
    "GetTopicLinearizable",
    "GoawayFrame",
    "GoawayFrameType",
    "GroupChange",
    "GroupConfig",
    "GroupConfigChange",
    "GroupConfigChangeOrder",
    "GroupConfigOrder",
    "GroupError",
    "GroupErrorList",
    "GroupInfo",
    "GroupLag",
    "GroupLagSample",
    "GroupList",
    "GroupMember",
    "GroupMode",
    "GroupPartition",
    "GroupPosition",
    "GroupRates",
    "GroupSeek",
    "GroupSeekPosition",
    "GroupSeekResult",
    "GroupSpec",
    "GroupStatus",
    "GroupStatusBlockedBy",
    "GroupSummary",
    "GroupSummaryBlockedBy",
    "GroupTotals",
    "GroupVerdict",
    "GroupVerdictLevel",
    "GroupVerdictState",
    "Health",
    "HealthCertificate",
    "HealthCondition",
    "HealthReport",
    "HealthStatus",
    "HeartbeatFrame",
    "HeartbeatFrameType",
    "Histogram",
    "IngestRecordsAcks",
    "IngestRecordsReceipts",
    "IngestRecordsRedirect",
    "Issuer",
    "IssuerKeyStatus",
    "IssuerKind",
    "IssuerList",
    "IssuerLogin",
    "IssuerLoginParameters",
    "IssuerRule",
    "IssuerSpec",
    "JsonWebKeySet",
    "JsonWebKeySetKeysItem",
    "JwtAlgorithm",
    "Key",
    "KeyChange",
    "KeyDetails",
    "KeyList",
    "KeySpec",
    "Latency",
    "LeaderEvent",
    "LeaderEventReason",
    "LeaderEventType",
    "LeaderMove",
    "Leadership",
    "LeadershipReason",
    "LeasedRecord",
    "LeasedRecordHeaders",
    "LeasedRecordHeadersBase64",
    "Limits",
    "LimitsChange",
    "ListGroupErrorsState",
    "ListGroupRecordsState",
    "ListGroupsSort",
    "ListTopicGroupsSort",
    "ListTopicsSort",
    "ListTopicsStats",
    "ListedHeader",
    "Offsets",
    "Operation",
    "OperationEvent",
    "OperationEventType",
    "OperationKind",
    "OperationList",
    "OperationState",
    "Page",
    "Partition",
    "PartitionAssignment",
    "PartitionClaim",
    "PauseFrame",
    "PauseFrameType",
    "Paxos",
    "PaxosEvent",
    "PaxosEventType",
    "PaxosRole",
    "PaxosStep",
    "PaxosStepKind",
    "PaxosStepMessage",
    "PaxosStepRole",
    "PingFrame",
    "PingFrameType",
    "PongFrame",
    "PongFrameType",
    "Problem",
    "ProblemErrorsItem",
    "ProblemSideEffects",
    "ProduceBatchAcks",
    "ProduceBatchRedirect",
    "ProduceFrame",
    "ProduceFrameProducer",
    "ProduceFrameType",
    "ProduceRecordAcks",
    "ProduceRecordRedirect",
    "ProducedFrame",
    "ProducedFrameType",
    "ProtectedResource",
    "RateSeries",
    "Rates",
    "ReadPageConsistency",
    "ReadPageRedirect",
    "ReadRecordConsistency",
    "ReadRecordRedirect",
    "ReadTopicConsistency",
    "ReadTopicRedirect",
    "RebalancePlan",
    "RebalancePlanMovesItem",
    "Receipt",
    "Record",
    "RecordAction",
    "RecordActionAction",
    "RecordActionState",
    "RecordHeaders",
    "RecordHeadersBase64",
    "RecordInput",
    "RecordInputHeaders",
    "RecordInputHeadersBase64",
    "RecordsChanged",
    "RecordsFrame",
    "RecordsFrameType",
    "Recovery",
    "RecoveryMetadata",
    "RecoveryMetadataCopy",
    "RecoveryPartitionsItem",
    "RecoveryPartitionsItemCopy",
    "RecoveryRequest",
    "ReleaseFrame",
    "ReleaseFrameType",
    "ReleasedPartition",
    "Remaining",
    "RemoveBrokerForce",
    "Replica",
    "ReplicaEvent",
    "ReplicaEventState",
    "ReplicaEventType",
    "ReplicaState",
    "Replicas",
    "ResetFrame",
    "ResetFrameReason",
    "ResetFrameType",
    "RevokedFrame",
    "RevokedFrameReason",
    "RevokedFrameType",
    "RevokingFrame",
    "RevokingFrameType",
    "RuleOutcome",
    "RuleOutcomeKind",
    "RunningRecord",
    "SeekFrame",
    "SeekFrameType",
    "SessionCredit",
    "SessionGroup",
    "SessionGroupAck",
    "SessionPosition",
    "SessionRecord",
    "SessionRecordHeaders",
    "SessionRecordHeadersBase64",
    "Settled",
    "Settlement",
    "SettlementFailure",
    "SettlementRest",
    "SlotRun",
    "SnapshotBroker",
    "SnapshotBrokerCause",
    "SnapshotBrokerDisk",
    "SnapshotBrokerMembership",
    "SnapshotBrokerState",
    "SnapshotCopies",
    "SnapshotEvent",
    "SnapshotEventType",
    "SnapshotPartition",
    "SnapshotTopic",
    "StageLatencies",
    "StopCheck",
    "StopExample",
    "StopImpact",
    "StopImpactCounts",
    "StreamTopicConsistency",
    "StreamTopicFollow",
    "StreamTopicRedirect",
    "StuckRecord",
    "SubscribeFrame",
    "SubscribeFrameType",
    "SubscribeTopicConsistency",
    "SubscribeTopicRedirect",
    "SubscribeTopicValues",
    "SubscribedFrame",
    "SubscribedFrameType",
    "SubscriptionState",
    "SubscriptionStateCreditLeft",
    "Ticket",
    "TicketSpec",
    "Token",
    "TokenSpec",
    "Topic",
    "TopicChange",
    "TopicConfig",
    "TopicConfigChange",
    "TopicConfigChangeCleanup",
    "TopicConfigChangeOnFull",
    "TopicConfigChangePartitioner",
    "TopicConfigCleanup",
    "TopicConfigOnFull",
    "TopicConfigPartitioner",
    "TopicEvent",
    "TopicEventChange",
    "TopicEventType",
    "TopicList",
    "TopicPage",
    "TopicSpec",
    "TopicStats",
    "TopicSummary",
    "TopicTotals",
    "Trim",
    "Trimmed",
    "UnfinishedRecord",
    "UnfinishedRecordHeaders",
    "UnfinishedRecordHeadersBase64",
    "UnfinishedRecordList",
    "Unpark",
    "UnparkAll",
    "Unparked",
    "UnsubscribeFrame",
    "UnsubscribeFrameRest",
    "UnsubscribeFrameType",
    "WatchFrame",
    "WatchFrameFeed",
    "WatchFrameType",
    "WelcomeFrame",
    "WelcomeFrameLimits",
    "WelcomeFrameType",
)
