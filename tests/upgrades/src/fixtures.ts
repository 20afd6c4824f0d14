import { hash } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { gunzipSync, gzipSync } from "node:zlib";
import type { Snapshot } from "./installation.ts";

const FIXTURES = fileURLToPath(new URL("../fixtures", import.meta.url));

/** The releases that have a fixture of the scenario, oldest first. */
export function releasesOf(scenario: string): string[] {
  const releases = readdirSync(FIXTURES).filter((release) => existsSync(`${FIXTURES}/${release}/${scenario}.json`));
  return releases.sort(new Intl.Collator("en", { numeric: true }).compare);
}

export function recordedScenarios(): string[] {
  const files = readdirSync(FIXTURES).flatMap((release) => readdirSync(`${FIXTURES}/${release}`));
  return [...new Set(files.map((file) => file.replace(/\.json$/, "")))];
}

export function readFixture(release: string, scenario: string): Snapshot {
  return JSON.parse(readFileSync(`${FIXTURES}/${release}/${scenario}.json`, "utf8"), (_key, value) =>
    value.gzip ? gunzipSync(Buffer.from(value.gzip, "base64")).toString("latin1") : value,
  );
}

/** Text stays readable, and binary files are compressed. Fails if the fixture exists. Its checksum keeps it unchanged. */
export function writeFixture(release: string, scenario: string, snapshot: Snapshot): void {
  const compress = (_key: string, value: unknown): unknown =>
    typeof value === "string" && value.includes("\0")
      ? { gzip: gzipSync(Buffer.from(value, "latin1")).toString("base64") }
      : value;

  mkdirSync(`${FIXTURES}/${release}`, { recursive: true });
  const text = `${JSON.stringify(snapshot, compress, 2)}\n`;
  writeFileSync(`${FIXTURES}/${release}/${scenario}.json`, text, { flag: "wx" });
  appendFileSync(`${FIXTURES}.sha256`, `${hash("sha256", text)}  fixtures/${release}/${scenario}.json\n`);
}
