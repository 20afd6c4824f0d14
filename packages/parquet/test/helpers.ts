import type { CodecName } from "@mqb/codecs";
import { type Fields, loadParquetWriter, ParquetReader, RowSchema, toLines } from "../src/index.ts";

/** Writes one file whose schema is derived from all of its rows. */
export async function encode(lines: readonly string[], codec?: CodecName, described: Fields = new Map()) {
  const schema = new RowSchema();
  const rows = lines.map((line) => Buffer.from(line));
  const origin = {
    type: { kind: "struct", fields: described },
    rule: "text",
    columns: described,
    omitted: [],
  } as const;
  for (const row of rows) schema.add(row, origin);
  const file = (await loadParquetWriter(codec))(schema.fix(true));
  return { file: Buffer.concat([file.write(toLines(rows)), file.finish()]) };
}

export async function decode(file: Buffer): Promise<string[]> {
  const read = async (start: number, end: number) => file.subarray(start, end);
  const reader = await ParquetReader.open({ name: "orders.parquet", size: file.length, read });
  const rows: string[] = [];
  for (let batch = await reader.read(0, 100); batch; batch = await reader.read(rows.length, 100))
    for (const { payload } of batch) rows.push(Buffer.from(payload).toString());
  return rows;
}

/** Rows that need every column type of the writer. */
export const ROWS = [
  '{"i":9007199254740993,"u":18446744073709551615,"f":0.1,"dec":-12345678901234567890.123456789,"s":"\ufeffé\\n","ts":"2024-01-02T03:04:05.123456789Z","b":true,"n":null,"l":[[1,null],[],null],"o":{"a.b":1,"__proto__":{"x":["y"]}},"lo":[{"x":1},null,{"x":null}],"json_mixed":1.10000000000000000001,"json_empty":{},"json_huge":1e400}',
  '{"i":-9223372036854775808,"u":0,"f":-2.0,"dec":0.000000001,"s":"","ts":null,"b":false,"n":null,"l":[],"o":{"a.b":null,"__proto__":null},"lo":[],"json_mixed":"two","json_empty":null,"json_huge":[1]}',
  '{"i":null,"u":null,"f":null,"dec":null,"s":null,"ts":null,"b":null,"n":null,"l":null,"o":null,"lo":null,"json_mixed":[{"a":1}],"json_empty":{},"json_huge":null}',
];

/** The table that fixtures/peers.py writes. */
export const PEER_ROWS = [
  '{"i8":1,"i64":9007199254740993,"u32":4294967295,"u64":18446744073709551615,"f32":0.1,"f64":"NaN","s":"é","b":"ff00","bo":true,"ts":"2024-01-02T03:04:05.678901","ns":"2024-01-02T03:04:05.123456789","tz":"2024-01-02T03:04:05Z","d":"2024-01-02","t":"03:04:05","dec":1.50,"wide":-1234567890123456789012345678.0123456789,"l":[1,null],"ls":[{"x":[1]},null,{"x":[]}],"st":{"a.b":1,"__proto__":"q"},"m":{"k":1,"__proto__":null}}',
  '{"i8":null,"i64":null,"u32":null,"u64":0,"f32":null,"f64":1.0,"s":null,"b":"","bo":null,"ts":null,"ns":null,"tz":null,"d":null,"t":null,"dec":null,"wide":null,"l":[],"ls":[{"x":null}],"st":null,"m":null}',
  '{"i8":-128,"i64":-9223372036854775808,"u32":0,"u64":null,"f32":2.0,"f64":-1e+300,"s":"\ufeff","b":null,"bo":false,"ts":"1969-12-31T23:59:59.999999","ns":"1970-01-01T00:00:00","tz":"1970-01-01T00:00:00.500Z","d":"0001-01-01","t":"10:00:00.001","dec":-0.05,"wide":0.0000000000,"l":null,"ls":null,"st":{"a.b":null,"__proto__":null},"m":{}}',
];
