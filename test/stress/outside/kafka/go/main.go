// A producer and a consumer with franz-go and with sarama. ../clients.ts describes the arguments, the input and the output.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kgo"
)

func main() {
	programs := map[string]func(brokers []string, topic string){
		"franz-go produce": franzProduce,
		"franz-go consume": franzConsume,
		"sarama produce":   saramaProduce,
		"sarama consume":   saramaConsume,
	}
	programs[os.Args[1]+" "+os.Args[2]](strings.Split(os.Args[3], ","), os.Args[4])
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func forEachLine(send func(key, value []byte)) {
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		key, value, _ := strings.Cut(lines.Text(), "\t")
		send([]byte(key), []byte(value))
	}
}

func franzProduce(brokers []string, topic string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.DefaultProduceTopic(topic))
	check(err)
	forEachLine(func(key, value []byte) {
		client.Produce(context.Background(), kgo.KeySliceRecord(key, value), func(_ *kgo.Record, err error) { check(err) })
	})
	check(client.Flush(context.Background()))
}

func franzConsume(brokers []string, topic string) {
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.ConsumeTopics(topic), kgo.ConsumerGroup(topic))
	check(err)
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
		fetches.EachRecord(func(record *kgo.Record) { fmt.Printf("%s\t%s\n", record.Key, record.Value) })
	}
}

func saramaConfig() *sarama.Config {
	config := sarama.NewConfig()
	config.Version = sarama.MaxVersion
	config.Net.MaxOpenRequests = 1
	config.Producer.Idempotent = true
	config.Producer.RequiredAcks = sarama.WaitForAll
	config.Producer.Compression = sarama.CompressionGZIP
	config.Producer.Retry.Max = 100
	config.Consumer.Offsets.Initial = sarama.OffsetOldest
	// Without this, sarama 1.38 commits with a version that Kafka 4.0 has removed. docs/guides/kafka.md says so.
	config.Consumer.Offsets.Retention = 7 * 24 * time.Hour
	return config
}

func saramaProduce(brokers []string, topic string) {
	producer, err := sarama.NewAsyncProducer(brokers, saramaConfig())
	check(err)
	closed := make(chan struct{})
	go func() {
		for err := range producer.Errors() {
			check(err)
		}
		close(closed)
	}()
	forEachLine(func(key, value []byte) {
		producer.Input() <- &sarama.ProducerMessage{Topic: topic, Key: sarama.ByteEncoder(key), Value: sarama.ByteEncoder(value)}
	})
	producer.AsyncClose()
	<-closed
}

func saramaConsume(brokers []string, topic string) {
	group, err := sarama.NewConsumerGroup(brokers, topic, saramaConfig())
	check(err)
	for {
		if err := group.Consume(context.Background(), []string{topic}, printer{}); err != nil {
			log.Print(err)
			time.Sleep(100 * time.Millisecond)
		}
	}
}

type printer struct{}

func (printer) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (printer) Cleanup(sarama.ConsumerGroupSession) error { return nil }

func (printer) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		fmt.Printf("%s\t%s\n", message.Key, message.Value)
		session.MarkMessage(message, "")
	}
	return nil
}
