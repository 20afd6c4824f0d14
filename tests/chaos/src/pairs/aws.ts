import { type QueueAttributeName, SQS } from "@aws-sdk/client-sqs";
import { eventually } from "@mqb/testkit";
import { PrivateServer, proxyTo } from "../servers.ts";
import { type Pair, pluginDirectory } from "./pair.ts";

const REGION = "us-east-1";

export const sqsToSqs: Pair = {
  name: "sqs-sqs",
  services: ["elasticmq-spare"],
  async open(context) {
    const server = await PrivateServer.start("elasticmq-spare", context);
    const [source, sink] = [await proxyTo(server.address, context), await proxyTo(server.address, context)];
    const url = ({ address }: Pick<typeof source, "address">) => `http://${address.host}:${address.port}`;
    const credentials = { accessKeyId: "test-access-key", secretAccessKey: "test-secret-key" };
    const sqs = new SQS({ endpoint: url(server), region: REGION, credentials });
    context.defer(() => sqs.destroy());
    const create = async (QueueName: string) => (await sqs.createQueue({ QueueName })).QueueUrl!;
    const [input, output] = [await create("in"), await create("out")];
    const count = async (QueueUrl: string): Promise<number> => {
      const AttributeNames: QueueAttributeName[] = [
        "ApproximateNumberOfMessages",
        "ApproximateNumberOfMessagesNotVisible",
      ];
      const response = await sqs.getQueueAttributes({ QueueUrl, AttributeNames }).catch(() => undefined);
      return response ? AttributeNames.reduce((sum, name) => sum + Number(response.Attributes![name]), 0) : -1;
    };
    const login = { region: REGION, access_key: credentials.accessKeyId, secret_key: credentials.secretAccessKey };
    const arrived: string[] = [];
    return {
      plugins: [pluginDirectory("aws")],
      input: { aws: { ...login, endpoint_url: url(source), queue_url: input, visibility_timeout_seconds: 5 } },
      output: { aws: { ...login, endpoint_url: url(sink), queue_url: output } },
      concurrency: 2,
      rowScale: 0.2,
      source: {
        async append(rows) {
          await eventually(async () => (await count(input)) >= 0, "the restored queue", 60_000);
          for (let i = 0; i < rows.length; i += 10) {
            const Entries = rows.slice(i, i + 10).map((MessageBody, n) => ({ Id: `${n}`, MessageBody }));
            await sqs.sendMessageBatch({ QueueUrl: input, Entries });
          }
        },
        isEmpty: async () => (await count(input)) === 0,
      },
      sink: {
        progress: () => count(output),
        async readAll() {
          for (;;) {
            const request = { QueueUrl: output, MaxNumberOfMessages: 10, VisibilityTimeout: 3600 };
            const { Messages = [] } = await sqs.receiveMessage(request);
            if (Messages.length === 0) return arrived;
            arrived.push(...Messages.map(({ Body }) => Body!));
          }
        },
      },
      faults: { source, sink, servers: [server] },
      order: "none",
      allowsDuplicates: true,
    };
  },
};
