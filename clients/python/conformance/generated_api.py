"""The operations that only the generated API has."""

from talk import same

from synod_client import SynodClient
from synod_client.generated import Client, models
from synod_client.generated.api.records import produce_lines, produce_record
from synod_client.generated.api.webhooks import delete_webhook, put_webhook, test_webhook


async def generated(client: SynodClient, url: str, stub_url: str) -> None:
    await client.create_topic("logs", partitions=1)
    with Client(url) as api:
        lines = produce_lines.sync("logs", client=api, key="/host", body=[{"host": "a"}, {"host": "é"}])
        assert isinstance(lines, models.LinesReceipt), lines
        same(lines.accepted, 2)
        now = produce_record.sync("logs", client=api, body="a")
        later = produce_record.sync("logs", client=api, body="a", delay="1h")
        assert isinstance(now, models.ProduceReceipt) and isinstance(later, models.ProduceReceipt)
        same((now.offset, str(later.schedule)[:5]), (2, "auto-"))

        webhook = put_webhook.sync(
            "logs", "shop", client=api, body=models.WebhookSpec(url=f"{stub_url}/hook")
        )
        assert isinstance(webhook, models.Webhook), webhook
        same(str(webhook.secret)[:6], "whsec_")
        test = test_webhook.sync("logs", "shop", client=api)
        assert isinstance(test, models.WebhookTest), test
        same(test.delivered, True)
        same((delete_webhook.sync_detailed("logs", "shop", client=api)).status_code, 204)
