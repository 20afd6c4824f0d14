import { spawn } from "node:child_process";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { within } from "@mqb/testkit";

const READ_TIMEOUT_MS = 180_000;

export interface ConsoleConsumerOptions {
  /** The directory with Kafka's jars. */
  readonly library: string;
  readonly broker: string;
  readonly topic: string;
  /** The sentinel value at the end of each partition. */
  readonly sentinel: string;
  readonly partitions: number;
}

/**
 * Reads the committed values of a topic with Kafka's console consumer. Rejects if a sentinel does not arrive, which
 * indicates an open transaction.
 */
export async function readConsole({
  library,
  broker,
  topic,
  sentinel,
  partitions,
}: ConsoleConsumerOptions): Promise<string[]> {
  const consumer = spawn(
    "java",
    [
      ...["-Xmx512m", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off"],
      ...["-cp", join(library, "*"), "org.apache.kafka.tools.consumer.ConsoleConsumer"],
      ...["--bootstrap-server", broker, "--topic", topic, "--from-beginning", "--isolation-level", "read_committed"],
    ],
    { stdio: ["ignore", "pipe", "pipe"] },
  );
  let stderr = "";
  consumer.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  const lines: string[] = [];
  let left = partitions;
  const reading = async (): Promise<string[]> => {
    for await (const line of createInterface({ input: consumer.stdout })) {
      if (line !== sentinel) lines.push(line);
      else if (--left === 0) return lines;
    }
    throw new Error(`the console consumer ended too early: ${stderr}`);
  };
  try {
    return await within(reading(), `the last record of each partition of ${topic}`, READ_TIMEOUT_MS);
  } finally {
    consumer.kill("SIGKILL");
  }
}
