export const POSTGRES_URL = process.env["MQB_TEST_POSTGRES_URL"]!;
export const CLICKHOUSE_URL = process.env["MQB_TEST_CLICKHOUSE_URL"]!;

export async function queryClickHouse(query: string): Promise<string[]> {
  const { origin, username, password } = new URL(CLICKHOUSE_URL);
  const headers = { "X-ClickHouse-User": username, "X-ClickHouse-Key": password };
  const response = await fetch(origin, { method: "POST", headers, body: query });
  const text = await response.text();
  if (!response.ok) throw new Error(text);
  return text.split("\n").slice(0, -1);
}
