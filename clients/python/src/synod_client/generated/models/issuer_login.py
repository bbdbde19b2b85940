from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, Self, TypeVar

from attrs import define as _attrs_define

from ..types import UNSET, Unset

if TYPE_CHECKING:
    from ..models.issuer_login_parameters import IssuerLoginParameters


T = TypeVar("T", bound="IssuerLogin")


@_attrs_define
class IssuerLogin:
    """Lets the console log in at the issuer, with the redirect URI `/console/login/{issuer}`. Anyone can read these
    settings.

        Attributes:
            client_id (str): The id of a public client, which has no secret.
            authorization_url (str | Unset): Default: from OpenID discovery at `issuer`.
            parameters (IssuerLoginParameters | Unset): Further parameters of the authorization request, such as `audience`
                or `resource`.
            scope (str | Unset): The scopes to ask for, separated by spaces. Default: `openid`.
            token_url (str | Unset): Default: from OpenID discovery at `issuer`.
            use_id_token (bool | Unset): Logs in with the ID token instead of the access token.
    """

    client_id: str
    authorization_url: str | Unset = UNSET
    parameters: IssuerLoginParameters | Unset = UNSET
    scope: str | Unset = UNSET
    token_url: str | Unset = UNSET
    use_id_token: bool | Unset = UNSET

    def to_dict(self) -> dict[str, Any]:
        client_id = self.client_id

        authorization_url = self.authorization_url

        parameters: dict[str, Any] | Unset = UNSET
        if not isinstance(self.parameters, Unset):
            parameters = self.parameters.to_dict()

        scope = self.scope

        token_url = self.token_url

        use_id_token = self.use_id_token

        field_dict: dict[str, Any] = {}

        field_dict.update(
            {
                "clientId": client_id,
            }
        )
        if authorization_url is not UNSET:
            field_dict["authorizationUrl"] = authorization_url
        if parameters is not UNSET:
            field_dict["parameters"] = parameters
        if scope is not UNSET:
            field_dict["scope"] = scope
        if token_url is not UNSET:
            field_dict["tokenUrl"] = token_url
        if use_id_token is not UNSET:
            field_dict["useIdToken"] = use_id_token

        return field_dict

    @classmethod
    def from_dict(cls, src_dict: Mapping[str, Any]) -> Self:
        from ..models.issuer_login_parameters import IssuerLoginParameters

        d = dict(src_dict)
        client_id = d.pop("clientId")

        authorization_url = d.pop("authorizationUrl", UNSET)

        _parameters = d.pop("parameters", UNSET)
        parameters: IssuerLoginParameters | Unset
        if isinstance(_parameters, Unset):
            parameters = UNSET
        else:
            parameters = IssuerLoginParameters.from_dict(_parameters)

        scope = d.pop("scope", UNSET)

        token_url = d.pop("tokenUrl", UNSET)

        use_id_token = d.pop("useIdToken", UNSET)

        issuer_login = cls(
            client_id=client_id,
            authorization_url=authorization_url,
            parameters=parameters,
            scope=scope,
            token_url=token_url,
            use_id_token=use_id_token,
        )

        return issuer_login
