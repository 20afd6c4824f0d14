import { Message } from "@mqb/core";
import type { ConnectorFixture, TestTarget } from "@mqb/testkit";
import { addressOf, MAX_MESSAGE_BYTES, uniqueName, urlAt, withChannel } from "./broker.ts";

export interface Target extends TestTarget {
  readonly queue: string;
}

/** Each target is an existing queue that is bound to an exchange of the same name. */
export function fixture(url: string, queueArguments = {}): ConnectorFixture<Target> {
  const create = (queue: string): Promise<void> =>
    withChannel(async (channel) => {
      await channel.queueDeclare(queue, { durable: true }, queueArguments);
      await channel.exchangeDeclare(queue, "direct");
      await channel.queueBind(queue, queue, queue);
    }, url);
  const breaking = (name: string, operation: "queueDelete" | "exchangeDelete") => ({
    name,
    async inject({ queue }: Target) {
      await withChannel<unknown>((channel) => channel[operation](queue), url);
      return () => create(queue);
    },
  });
  return {
    server: addressOf(url),
    silence: { shorten: (config) => ({ ...config, url: `${config["url"]}?heartbeat=1` }) },
    reportsBacklog: true,
    competingReaders: true,
    sendAsClient: ({ queue }, messages) =>
      withChannel(async (channel) => {
        for (const { payload, metadata } of messages) {
          // The broker itself interprets these two, and accepts only arrays.
          const headers = [...metadata].map(([name, value]) => [name, /^B?CC$/.test(name) ? [value] : value]);
          await channel.basicPublish("", queue, payload, { headers: Object.fromEntries(headers) });
        }
      }, url),
    rejectedMessage: () => new Message(Buffer.alloc(MAX_MESSAGE_BYTES + 1)),
    environmentFaults: [
      breaking("queue deleted", "queueDelete"),
      breaking("exchange deleted", "exchangeDelete"),
      { ...breaking("queue deleted", "queueDelete"), side: "input" },
    ],
    invalidConfigs: [
      { name: "another protocol", side: "input", config: { url: "http://localhost", queue: "q" } },
      { name: "an unlimited prefetch", side: "input", config: { url, queue: "q", prefetch_count: 0 } },
      { name: "a long queue name", side: "output", config: { url, queue: "q".repeat(256) } },
    ],
    async fresh() {
      const queue = uniqueName();
      await create(queue);
      const configs = (url: string) => ({
        // The default window of 100 large messages would exceed the memory bound of the backpressure scenarios.
        input: { url, queue, no_declare_queue: true, prefetch_count: 50 },
        output: { url, queue, exchange: queue, no_declare_queue: true },
      });
      return {
        queue,
        ...configs(url),
        via: (address) => configs(urlAt(address)),
        request: (message) =>
          withChannel(async (channel) => {
            const replyTo = "amq.rabbitmq.reply-to";
            let resolve!: (reply: Message) => void;
            const replied = new Promise<Message>((settle) => (resolve = settle));
            await channel.basicConsume(replyTo, { noAck: true }, (reply) =>
              resolve(new Message(reply.bodyToString()!)),
            );
            await channel.basicPublish("", queue, message.payload, { replyTo });
            return replied;
          }, url),
        cleanup: () =>
          withChannel(async (channel) => {
            await channel.queueDelete(queue);
            await channel.exchangeDelete(queue);
          }, url),
      };
    },
  };
}
