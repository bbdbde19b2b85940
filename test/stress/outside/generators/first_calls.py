import sys

import openapi_client as api

client = api.ApiClient(api.Configuration(host=sys.argv[1]))
topics, records = api.TopicsApi(client), api.RecordsApi(client)
values, groups = api.ValuesApi(client), api.GroupsApi(client)
topic, key, group = "orders", "ada", "billing"

spec = api.TopicSpec(partitions=1, config=api.TopicConfigChange(key_index=True))
created = topics.create_topic(topic, topic_spec=spec)
print("created", len(created.partitions))
changed = topics.update_topic(topic, api.TopicChange(config=api.TopicConfigChange(retention_ms=3_600_000)))
print("changed", changed.config.retention_ms)

print("produced", records.produce_record(topic, {"amount": 1}).offset)
print("scheduled", records.produce_record(topic, {"amount": 9}, delay="1h").schedule)
print("lines", records.produce_lines(topic, [{"amount": 2}, {"amount": 3}]).accepted)
print("ingested", records.ingest_records(topic, b'{"value":{"amount":4}}\n', receipts="false").decode().strip())
print("put", values.put_value(topic, key, {"amount": 5}).offset)
print("got", values.get_value(topic, key).decode().replace(" ", ""))

page = records.read_topic(topic, var_from="earliest")
print("read", *[record.value["amount"] for record in page.records])

fetched = groups.fetch_records(topic, group, mode="queue", wait="30s")
print("fetched", len(fetched.records))
settled = groups.settle_delivery(topic, group, api.Settlement(delivery=fetched.delivery, rest="done"))
print("acknowledged", settled.settled)
print("fetched", len(groups.fetch_records(topic, group, wait="0s").records))

try:
    topics.get_topic("missing")
except api.ApiException as error:
    print("problem", api.Problem.from_json(error.body).code.value)
