import { S3 } from "@aws-sdk/client-s3";
import { GROUP, hostPort, KafkaTopic, kafkaProxy } from "../clients/kafka.ts";
import { PrivateServer, proxyTo } from "../servers.ts";
import { BROKER_ROW_SCALE, type Pair, pluginDirectory } from "./pair.ts";

const Bucket = "chaos";

/** Objects are named by source position, so no record may be stored twice. */
export const kafkaToS3: Pair = {
  name: "kafka-s3",
  services: ["kafka", "minio"],
  async open(context) {
    const kafka = await PrivateServer.start("kafka-spare", context);
    const minio = await PrivateServer.start("minio", context);
    const topic = await KafkaTopic.create(kafka, "rows", 3, context);
    const [source, sink] = [await kafkaProxy(kafka, context), await proxyTo(minio.address, context)];
    const { origin, username, password } = new URL((await minio.variables()).get("MQB_TEST_MINIO_URL")!);
    // The command inherits the credentials.
    Object.assign(process.env, { AWS_ACCESS_KEY_ID: username, AWS_SECRET_ACCESS_KEY: password });
    const s3 = new S3({ endpoint: origin, region: "us-east-1", forcePathStyle: true });
    context.defer(() => s3.destroy());
    await s3.createBucket({ Bucket });
    const keys = async (): Promise<string[]> => {
      const found: string[] = [];
      for (;;) {
        const page = await s3.listObjectsV2({ Bucket, StartAfter: found.at(-1) });
        found.push(...(page.Contents ?? []).map(({ Key }) => Key!));
        if (!page.IsTruncated) return found;
      }
    };
    const endpoint = `http://${hostPort(sink.address)}`;
    return {
      plugins: [pluginDirectory("kafka"), pluginDirectory("object-store")],
      input: { kafka: { url: hostPort(source.address), topic: topic.name, ...GROUP } },
      output: { object_store: { url: `s3://${Bucket}/rows`, endpoint, format: "raw", name_by: "source_position" } },
      concurrency: 4,
      rowScale: BROKER_ROW_SCALE,
      source: topic.source,
      sink: {
        progress: async () => (await keys()).length,
        async readAll() {
          const rows: string[] = [];
          for (const Key of await keys()) {
            const text = await (await s3.getObject({ Bucket, Key })).Body!.transformToString();
            rows.push(...text.split("\n").slice(0, -1));
          }
          return rows;
        },
      },
      faults: { source, sink, servers: [minio] },
      order: "key",
      allowsDuplicates: false,
    };
  },
};
