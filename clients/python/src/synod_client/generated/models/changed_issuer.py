from __future__ import annotations

import datetime
from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar, cast

from attrs import define as _attrs_define
from attrs import field as _attrs_field

from ..models.issuer_kind import IssuerKind
from ..models.jwt_algorithm import JwtAlgorithm
from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.issuer_login import IssuerLogin
    from ..models.issuer_rule import IssuerRule
    from ..models.json_web_key_set import JsonWebKeySet


T = TypeVar("T", bound="ChangedIssuer")


@_attrs_define
class ChangedIssuer:
    """
    Attributes:
        brokers_behind (list[str]): The change holds at all brokers except these, which are down or did not confirm it
            in time.
        kind (IssuerKind): Whether callers show JWTs or client certificates.
        name (str): Your name for the issuer. Example: backend.
        rules (list[IssuerRule]): All matching rules add their grants.
        algorithms (list[JwtAlgorithm] | Unset): The accepted algorithms. Default: all.
        audience (Any | Unset): A text, or a list of texts. The `aud` claim must contain one of them. Required for
            `jwt`.
        audience_claim (str | Unset): The claim to use instead of `aud`.
        blocked (list[str] | Unset): Subjects whose credentials are rejected.
        ca (str | Unset): The certificate of a private CA for fetching the keys, in PEM.
        issued_after (datetime.datetime | Unset): Credentials that were issued earlier are rejected. Example: 2026-01-31
            12:00:00+00:00.
        issuer (str | Unset): The `iss` claim of its JWTs. Required for `jwt`.
        jwks (JsonWebKeySet | Unset): The public keys. Brokers then fetch nothing.
        jwks_url (str | Unset): Where to fetch the keys. Default: OpenID discovery at `issuer`.
        login (IssuerLogin | Unset): Lets the console log in at the issuer, with the redirect URI
            `/console/login/{issuer}`. Anyone can read these settings.
        subject_claim (str | Unset): The claim that names the caller. Default: `sub`.
    """

    brokers_behind: list[str]
    kind: IssuerKind
    name: str
    rules: list[IssuerRule]
    algorithms: list[JwtAlgorithm] | Unset = UNSET
    audience: Any | Unset = UNSET
    audience_claim: str | Unset = UNSET
    blocked: list[str] | Unset = UNSET
    ca: str | Unset = UNSET
    issued_after: datetime.datetime | Unset = UNSET
    issuer: str | Unset = UNSET
    jwks: JsonWebKeySet | Unset = UNSET
    jwks_url: str | Unset = UNSET
    login: IssuerLogin | Unset = UNSET
    subject_claim: str | Unset = UNSET
    additional_properties: dict[str, Any] = _attrs_field(init=False, factory=dict)

    def to_dict(self) -> dict[str, Any]:
        brokers_behind = self.brokers_behind

        kind = self.kind.value

        name = self.name

        rules = []
        for rules_item_data in self.rules:
            rules_item = rules_item_data.to_dict()
            rules.append(rules_item)

        algorithms: list[str] | Unset = UNSET
        if not isinstance(self.algorithms, Unset):
            algorithms = []
            for algorithms_item_data in self.algorithms:
                algorithms_item = algorithms_item_data.value
                algorithms.append(algorithms_item)

        audience = self.audience

        audience_claim = self.audience_claim

        blocked: list[str] | Unset = UNSET
        if not isinstance(self.blocked, Unset):
            blocked = self.blocked

        ca = self.ca

        issued_after: str | Unset = UNSET
        if not isinstance(self.issued_after, Unset):
            issued_after = self.issued_after.isoformat()

        issuer = self.issuer

        jwks: dict[str, Any] | Unset = UNSET
        if not isinstance(self.jwks, Unset):
            jwks = self.jwks.to_dict()

        jwks_url = self.jwks_url

        login: dict[str, Any] | Unset = UNSET
        if not isinstance(self.login, Unset):
            login = self.login.to_dict()

        subject_claim = self.subject_claim

        field_dict: dict[str, Any] = {}
        field_dict.update(self.additional_properties)
        field_dict.update(
            {
                "brokersBehind": brokers_behind,
                "kind": kind,
                "name": name,
                "rules": rules,
            }
        )
        if algorithms is not UNSET:
            field_dict["algorithms"] = algorithms
        if audience is not UNSET:
            field_dict["audience"] = audience
        if audience_claim is not UNSET:
            field_dict["audienceClaim"] = audience_claim
        if blocked is not UNSET:
            field_dict["blocked"] = blocked
        if ca is not UNSET:
            field_dict["ca"] = ca
        if issued_after is not UNSET:
            field_dict["issuedAfter"] = issued_after
        if issuer is not UNSET:
            field_dict["issuer"] = issuer
        if jwks is not UNSET:
            field_dict["jwks"] = jwks
        if jwks_url is not UNSET:
            field_dict["jwksUrl"] = jwks_url
        if login is not UNSET:
            field_dict["login"] = login
        if subject_claim is not UNSET:
            field_dict["subjectClaim"] = subject_claim

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.issuer_login import IssuerLogin
        from ..models.issuer_rule import IssuerRule
        from ..models.json_web_key_set import JsonWebKeySet

        d = dict(src_dict)
        brokers_behind = cast(list[str], d.pop("brokersBehind"))

        kind = IssuerKind(d.pop("kind"))

        name = d.pop("name")

        rules = []
        _rules = d.pop("rules")
        for rules_item_data in _rules:
            rules_item = IssuerRule.from_dict(rules_item_data)

            rules.append(rules_item)

        _algorithms = d.pop("algorithms", UNSET)
        algorithms: list[JwtAlgorithm] | Unset = UNSET
        if _algorithms is not UNSET:
            algorithms = []
            for algorithms_item_data in _algorithms:
                algorithms_item = JwtAlgorithm(algorithms_item_data)

                algorithms.append(algorithms_item)

        audience = d.pop("audience", UNSET)

        audience_claim = d.pop("audienceClaim", UNSET)

        blocked = cast(list[str], d.pop("blocked", UNSET))

        ca = d.pop("ca", UNSET)

        _issued_after = d.pop("issuedAfter", UNSET)
        issued_after: datetime.datetime | Unset
        if isinstance(_issued_after, Unset):
            issued_after = UNSET
        else:
            issued_after = datetime.datetime.fromisoformat(_issued_after)

        issuer = d.pop("issuer", UNSET)

        _jwks = d.pop("jwks", UNSET)
        jwks: JsonWebKeySet | Unset
        if isinstance(_jwks, Unset):
            jwks = UNSET
        else:
            jwks = JsonWebKeySet.from_dict(_jwks)

        jwks_url = d.pop("jwksUrl", UNSET)

        _login = d.pop("login", UNSET)
        login: IssuerLogin | Unset
        if isinstance(_login, Unset):
            login = UNSET
        else:
            login = IssuerLogin.from_dict(_login)

        subject_claim = d.pop("subjectClaim", UNSET)

        changed_issuer = cls(
            brokers_behind=brokers_behind,
            kind=kind,
            name=name,
            rules=rules,
            algorithms=algorithms,
            audience=audience,
            audience_claim=audience_claim,
            blocked=blocked,
            ca=ca,
            issued_after=issued_after,
            issuer=issuer,
            jwks=jwks,
            jwks_url=jwks_url,
            login=login,
            subject_claim=subject_claim,
        )

        changed_issuer.additional_properties = d
        return changed_issuer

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
