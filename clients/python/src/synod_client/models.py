"""Converts between JSON and models: dataclasses, or classes with pydantic's `model_validate_json` and `model_dump`."""

import dataclasses
import json
from collections.abc import Callable, Mapping, Sequence
from datetime import date, datetime
from decimal import Decimal
from enum import Enum
from functools import cache
from types import NoneType, UnionType
from typing import Any, Literal, Union, get_args, get_origin, get_type_hints
from uuid import UUID

_FROM_TEXT: Mapping[Any, Callable[[str], Any]] = {
    datetime: datetime.fromisoformat,
    date: date.fromisoformat,
    Decimal: Decimal,
    UUID: UUID,
}


def json_of(value: Any) -> Any:
    """The `default` of `json.dumps`."""
    if hasattr(value, "model_dump"):
        return value.model_dump(mode="json", by_alias=True)
    if dataclasses.is_dataclass(value):
        return {each.name: getattr(value, each.name) for each in dataclasses.fields(value)}
    if isinstance(value, Enum):
        return value.value
    if isinstance(value, date):
        return value.isoformat()
    if isinstance(value, Decimal | UUID):
        return str(value)
    raise TypeError(f"A {type(value).__name__} is neither JSON nor a model.")


def dumps(value: Any) -> str:
    return json.dumps(value, allow_nan=False, default=json_of)


def checked_model(model: Any) -> Any:
    if model is None or hasattr(model, "model_validate_json") or dataclasses.is_dataclass(model):
        return model
    raise TypeError(f"`model` must be a dataclass or a pydantic model, not {model!r}.")


def parse_model(model: Any, raw: bytes) -> Any:
    """Raises ValueError if the JSON does not fit."""
    if hasattr(model, "model_validate_json"):
        return model.model_validate_json(raw)
    return _convert(model, json.loads(raw), "")


_hints_of = cache(get_type_hints)


def _convert(kind: Any, value: Any, pointer: str) -> Any:
    origin, arguments = get_origin(kind) or kind, get_args(kind)
    if kind is Any or kind is object:
        return value
    if origin in (Union, UnionType):
        return _first_fit(arguments, value, pointer)
    if origin is Literal and value in arguments:
        return value
    if origin in (list, Sequence) and isinstance(value, list):
        item = arguments[0] if arguments else Any
        return [_convert(item, each, f"{pointer}/{index}") for index, each in enumerate(value)]
    if origin in (dict, Mapping) and isinstance(value, dict):
        item = arguments[1] if arguments else Any
        return {name: _convert(item, each, f"{pointer}/{name}") for name, each in value.items()}
    if isinstance(kind, type) and dataclasses.is_dataclass(kind) and isinstance(value, dict):
        return _dataclass_of(kind, value, pointer)
    if kind in (str, int, bool, NoneType) and type(value) is kind:
        return value
    try:
        if kind is float and type(value) in (int, float):
            return float(value)
        if kind in _FROM_TEXT and isinstance(value, str):
            return _FROM_TEXT[kind](value)
        if isinstance(kind, type) and issubclass(kind, Enum):
            return kind(value)
    except (ValueError, ArithmeticError):
        pass
    name = kind.__name__ if isinstance(kind, type) else kind
    raise ValueError(f"{pointer or 'the value'} must be {name}")


def _first_fit(kinds: Sequence[Any], value: Any, pointer: str) -> Any:
    errors = []
    for kind in kinds:
        try:
            return _convert(kind, value, pointer)
        except ValueError as error:
            errors.append(error)
    raise errors[0]


def _dataclass_of(kind: Any, members: Mapping[str, Any], pointer: str) -> Any:
    """Ignores unknown members, so that producers can add some."""
    given = {}
    for each in dataclasses.fields(kind):
        place = f"{pointer}/{each.name}"
        if each.init and each.name in members:
            given[each.name] = _convert(_hints_of(kind)[each.name], members[each.name], place)
        elif each.init and each.default is each.default_factory is dataclasses.MISSING:
            raise ValueError(f"{place} is missing")
    return kind(**given)
