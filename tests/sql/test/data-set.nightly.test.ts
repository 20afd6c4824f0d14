import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { promisify } from "node:util";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished, vi } from "vitest";
import { runCli } from "./cli.ts";
import { createDatabase } from "./databases.ts";

const run = promisify(execFile);

const CONNECT = `
import datetime as dt, decimal, pathlib, shutil, sys, uuid
import boto3, pyarrow as pa, pyarrow.parquet as pq
endpoint, key, secret, name = sys.argv[1:]
bucket = boto3.resource("s3", endpoint_url=endpoint, aws_access_key_id=key, aws_secret_access_key=secret).Bucket(name)
`;

const WRITE = `
pq.write_to_dataset(pa.table({
    "id": pa.array([1, 2, 3], pa.int32()),
    "price": pa.array([decimal.Decimal("12345678.90"), decimal.Decimal("-0.01"), None], pa.decimal128(10, 2)),
    "born": [dt.date(1969, 12, 31), dt.date(2024, 2, 29), None],
    "at": pa.array([dt.datetime(2024, 1, 2, 3, 4, 5, 123456), dt.datetime(1900, 1, 1), None], pa.timestamp("us", "UTC")),
    "data": [b"ab", b"\\x00\\xff", None],
    "ref": pa.array([uuid.UUID(int=1).bytes, uuid.UUID(int=2**128 - 1).bytes, None], pa.uuid()),
    "country": ["DE", "a/b é", None],
    "day": [dt.date(2026, 1, 1), dt.date(2026, 1, 2), dt.date(2026, 1, 2)],
    "shard": [7, 10, 7],
    "code": ["007", "7", "7"],
}), "ds", partition_cols=["country", "day", "shard", "code"])
shutil.copytree("ds/country=DE", "ds/_temporary/0/country=DE")
pathlib.Path("ds/_SUCCESS").write_text('{"committer": "magic"}')
pathlib.Path("header.csv").write_text("z,a\\n")
bucket.create()
for path in [pathlib.Path("header.csv"), *pathlib.Path("ds").rglob("*")]:
    if path.is_file(): bucket.upload_file(str(path), path.as_posix())
`;

it("copies a partitioned data set of pyarrow into PostgreSQL, from S3 as from a folder", async () => {
  const dir = await TempDir.create();
  const { origin, username, password } = new URL(process.env["MQB_TEST_MINIO_URL"]!);
  const bucket = `mqb-${randomUUID()}`;
  const given = process.env["MQB_TEST_PYTHON"];
  const executable = given ?? dir.file("venv/bin/python");
  if (!given) {
    await run("python3", ["-m", "venv", dir.file("venv")]);
    await run(executable, ["-m", "pip", "install", "--quiet", "boto3", "pyarrow"]);
  }
  const python = (script: string) =>
    run(executable, ["-c", CONNECT + script, origin, username, password, bucket], { cwd: dir.path });
  onTestFinished(() => python("bucket.objects.delete(); bucket.delete()").then(() => dir.remove()));
  await python(WRITE);
  // The command runs in this process, whose variables the AWS SDK reads.
  vi.stubEnv("AWS_ACCESS_KEY_ID", username);
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", password);
  vi.stubEnv("AWS_ENDPOINT_URL", origin);
  const database = await createDatabase("postgres");
  const copy = async (source: string, table: string, ...flags: string[]): Promise<void> => {
    const { code, stderr } = await runCli(
      dir.path,
      "copy",
      source,
      `${database.url}?table=${table}`,
      "--drain",
      ...flags,
    );
    expect(code, stderr).toBe(0);
  };
  const columnsOf = (table: string) =>
    database.query(
      `SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = '${table}'::regclass AND attnum > 0 ORDER BY attnum`,
    );

  for (const [table, root] of Object.entries({ remote: `s3://${bucket}/`, disk: "./" })) {
    await copy(`${root}ds`, table);
    expect(await columnsOf(table)).toEqual([
      "id|integer",
      "price|numeric(10,2)",
      "born|date",
      "at|timestamp with time zone",
      "data|bytea",
      "ref|uuid",
      "country|text",
      "day|date",
      "shard|bigint",
      "code|text",
    ]);
    const values = "id, price, born, at AT TIME ZONE 'UTC', encode(data, 'hex'), ref, country, day, shard, code";
    expect(await database.query(`SELECT ${values} FROM ${table} ORDER BY id`)).toEqual([
      "1|12345678.90|1969-12-31|2024-01-02 03:04:05.123456|6162|00000000-0000-0000-0000-000000000001|DE|2026-01-01|7|007",
      "2|-0.01|2024-02-29|1900-01-01 00:00:00|00ff|ffffffff-ffff-ffff-ffff-ffffffffffff|a/b é|2026-01-02|10|7",
      "3|NULL|NULL|NULL|NULL|NULL|NULL|2026-01-02|7|7",
    ]);

    await copy(`${root}header.csv`, `${table}_header`);
    expect(await columnsOf(`${table}_header`)).toEqual(["z|text", "a|text"]);
    await database.query(`INSERT INTO ${table}_header VALUES ('old', 'row')`);
    await copy(`${root}header.csv`, `${table}_header`, "--overwrite");
    expect(await database.query(`SELECT count(*) FROM ${table}_header`)).toEqual(["0"]);
  }
}, 600_000);
