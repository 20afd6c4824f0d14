import { type AMQPChannel, AMQPClient } from "@cloudamqp/amqp-client";
import type { Address } from "@mqb/testkit";
import type { SinkClient, SourceClient } from "../pairs/pair.ts";
import type { PrivateServer } from "../servers.ts";

export function amqpUrl({ host, port }: Address): string {
  return `amqp://mqb:test-password@${host}:${port}`;
}

/** A queue that is written and read with a client other than the connector's. */
export class AmqpQueue {
  readonly name: string;
  private readonly server: PrivateServer;

  private constructor(server: PrivateServer, name: string) {
    this.server = server;
    this.name = name;
  }

  static async create(server: PrivateServer, name: string, type: "classic" | "quorum"): Promise<AmqpQueue> {
    const queue = new AmqpQueue(server, name);
    await queue.withChannel((channel) => channel.queueDeclare(name, { durable: true }, { "x-queue-type": type }));
    return queue;
  }

  readonly source: SourceClient = {
    append: (rows) =>
      this.withChannel(async (channel) => {
        await channel.confirmSelect();
        await Promise.all(rows.map((row) => channel.basicPublish("", this.name, row, { deliveryMode: 2 })));
      }),
  };

  readonly sink: SinkClient = {
    // The server may be restarting.
    progress: () => this.withChannel((channel) => this.count(channel)).catch(() => -1),
    readAll: () =>
      this.withChannel(async (channel) => {
        const rows: string[] = [];
        const count = await this.count(channel);
        if (count === 0) return rows;
        const consumer = await channel.basicConsume(this.name, { noAck: false });
        for await (const message of consumer.messages) if (rows.push(message.bodyToString() ?? "") === count) break;
        return rows;
      }),
  };

  private async count(channel: AMQPChannel): Promise<number> {
    return (await channel.queueDeclare(this.name, { passive: true })).messageCount;
  }

  private async withChannel<T>(use: (channel: AMQPChannel) => Promise<T>): Promise<T> {
    const client = new AMQPClient(amqpUrl(this.server.address));
    await client.connect();
    try {
      return await use(await client.channel());
    } finally {
      await client.close();
    }
  }
}
