"""The operations that only the generated API has, and whose bodies are not plain JSON."""

from io import BytesIO

from talk import same

from synod_client import SynodClient
from synod_client.generated import Client, models
from synod_client.generated.api.records import produce_lines, produce_record
from synod_client.generated.api.webhooks import delete_webhook, put_webhook, test_webhook
from synod_client.generated.types import File

LINES = '{"host":"a"}\n{"host":"é"}\n'


async def generated(client: SynodClient, url: str, stub_url: str) -> None:
    await client.create_topic("logs", partitions=1)
    # Only the blocking functions can send a file.
    with Client(url) as api:
        lines = produce_lines.sync("logs", client=api, key="/host", body=File(BytesIO(LINES.encode())))
        assert isinstance(lines, models.LinesReceipt), lines
        same(lines.stored, 2)
        now = produce_record.sync("logs", client=api, body=File(BytesIO(b"a")))
        later = produce_record.sync("logs", client=api, body=File(BytesIO(b"a")), delay="1h")
        same((type(now), type(later)), (models.Receipt, models.ScheduleReceipt))

        webhook = put_webhook.sync(
            "logs", "shop", client=api, body=models.WebhookSpec(url=f"{stub_url}/hook")
        )
        assert isinstance(webhook, models.Webhook), webhook
        same(str(webhook.secret)[:6], "whsec_")
        test = test_webhook.sync("logs", "shop", client=api)
        assert isinstance(test, models.WebhookTest), test
        same(test.delivered, True)
        same((delete_webhook.sync_detailed("logs", "shop", client=api)).status_code, 204)
