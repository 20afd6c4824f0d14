/** The content of a system, by file, table, collection or key. Bytes are Latin-1 characters. */
export type Entries = Record<string, string>;

/** A folder or a database of one scenario, reached through a client that is independent of mqb. It starts empty. */
export interface System {
  /** The variables with which configurations and commands refer to it. */
  readonly env: Readonly<Record<string, string>>;
  dump(): Promise<Entries>;
  /** Replaces the whole content. */
  restore(entries: Entries): Promise<void>;
  /** Deletes it. */
  close(): Promise<void>;
}

export interface SqlSystem extends System {
  /** Runs statements, and returns the first column of a query's rows. */
  query(sql: string): Promise<string[]>;
}

export function serverUrl(server: string, path = ""): URL {
  const url = process.env[`MQB_TEST_${server}_URL`];
  if (!url) throw new Error(`${server} is not running; start it with scripts/services up`);
  return new URL(path, url);
}

export function kafkaUrl(): string {
  const url = process.env["MQB_TEST_KAFKA_URL"];
  if (!url) throw new Error("KAFKA is not running; start it with scripts/services up");
  return url;
}

export function mqttUrl(): string {
  const url = serverUrl("MQTT");
  url.username = process.env["MQB_TEST_MQTT_USERNAME"] ?? "";
  url.password = process.env["MQB_TEST_MQTT_PASSWORD"] ?? "";
  return url.href;
}
