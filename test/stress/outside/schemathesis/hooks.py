"""Teaches schemathesis the body of a copy, and the few rules of the API that a schema cannot express."""

import json
import os
import re

import schemathesis


@schemathesis.serializer("application/vnd.synod.copy")
def lines_of_json(ctx, value):
    """The bytes themselves: a dictionary would be sent as a form."""
    if isinstance(value, bytes):
        return value
    text = value if isinstance(value, str) else json.dumps(value) + "\n"
    return text.encode("utf-8", errors="surrogatepass")


@schemathesis.hook
def before_call(ctx, case, kwargs):
    """No case may revoke the key that all cases use, or open topics to requests without a key."""
    if case.method != "GET" and (case.path_parameters or {}).get("apiKey") in (os.environ["OWN_KEY_ID"], "anonymous"):
        case.path_parameters["apiKey"] = "A" * 12


# A request that fits the schema is rightly rejected with one of these details.
RIGHT_REJECTIONS = re.compile(
    "|".join(
        [
            # Only a broker can issue page tokens and deliveries.
            "is not a page token",
            "is not a delivery of group",
            # A schema cannot compare two fields.
            "is named twice",
            "name the same delivery",
            "'jwks' excludes",
            "has If-Match and If-None-Match",
            "An erasure takes up to",
            # A schema counts characters, not bytes.
            "is not a valid group name",
            "A recovery needs 'lost'",
            # A selection has one validator for all protocols.
            "A key prefix is empty",
            "The filter has a mistake",
            "is not (valid )?base64",
            # The fields that an issuer needs depend on its kind, and a rule needs one of three.
            "is only for JWTs",
            "'(issuer|audience)' is missing",
            r"'rules\.\d+' (has no effect|cannot match)",
            r"'login\.\w+' (cannot|has more)",
            # These fields have several types. Generated clients cannot handle `oneOf`.
            r"'(audience|rules\.\d+\.value)' is not a text",
            # The format date-time has no bounds.
            "expected a time from 1970 to 9999",
            "is not a valid value for '(from|to)'",
            # Schemathesis guesses that an issuer's field `issuer` is the path parameter. That is its `name`.
            "is not a valid value for 'issuer'",
            # Schemathesis invents ETags for this header, although its pattern allows only `*`.
            "is not a valid value for 'if-none-match'",
            # A pattern cannot limit a duration that has a unit.
            "is not a valid value for 'delay'",
            # Which brokers exist is not a matter of the schema.
            "There is no broker",
            # Nor is the state of a key, or which topics are internal.
            r"The API key \w+ expired at",
            "Only a partition of an internal topic can be reset",
            # This depends on the group's mode.
            "An ordered group cannot replay",
            # These bodies need one of several fields. Generated clients cannot handle `oneOf` there.
            "needs either 'records' or 'state'",
            "applies only to records that are",
            "does not say what happened to the delivery",
        ]
    )
)

# The same, for details that are right only for one operation.
RIGHT_REJECTIONS_BY_OPERATION = {
    # A schema cannot limit the bytes of a whole body. The operation's description has the limit.
    "restoreApiKeys": "The body is larger than",
    # Fields that need or exclude each other, and the syntax of cron expressions, time zones and header names.
    "putSchedule": "has both|has no record|has none of|Only 'cron'|Only a schedule with|cron expression|no time zone|valid header name|would be due",
    "updateSchedule": "has (both|neither) 'delay'|would be due",
    # The format uri allows any scheme and any host, and header names are the keys of a map.
    "putWebhook": "expected an https:// or http:// URL|cannot use this URL|expected valid header names",
    # The format date-time has no bounds.
    "appendCopy": "is not a valid value for 'before'",
}


@schemathesis.hook
def filter_failure(ctx, failure, case, response):
    """Returns False for a response that is right although a check objects to it."""
    kind = type(failure).__name__
    if kind == "AcceptedNegativeData":
        # Log shippers lose what is refused, so any body is stored as lines.
        if case.path.endswith("/lines") and "body" in failure.message:
            return False
        # The document says that an optional field that is null counts as omitted.
        return not is_valid_without_nulls(case, failure)
    if response.status_code < 400 or not response.content.startswith(b"{"):
        return True
    problem = response.json()
    if kind == "RejectedPositiveData":
        own = RIGHT_REJECTIONS_BY_OPERATION.get(case.operation.definition.raw["operationId"])
        if own is not None and re.search(own, problem.get("detail", "")):
            return False
        # Whether a start position is valid depends on the topic's partitions, the calendar and a cursor's checksum.
        return problem.get("code") != "invalid-offset" and not RIGHT_REJECTIONS.search(problem.get("detail", ""))
    # The transfer of the previous case may still be running. The document lists this 503.
    return not (kind == "ServerError" and case.path.endswith("/leader") and problem.get("code") == "overloaded")


def is_valid_without_nulls(case, failure):
    if "in body" not in failure.message or not isinstance(case.body, dict):
        return False
    body = without_nulls(case.body)
    media = next(each for each in case.operation.body if each.media_type == case.media_type)
    return body != case.body and media.is_valid(body)


def without_nulls(value):
    if isinstance(value, list):
        return [without_nulls(item) for item in value]
    if isinstance(value, dict):
        return {name: without_nulls(item) for name, item in value.items() if item is not None}
    return value
