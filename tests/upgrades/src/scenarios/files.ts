import assert from "node:assert/strict";
import { renameSync, utimesSync } from "node:fs";
import { gzipSync } from "node:zlib";
import type { Folder } from "../folder.ts";
import { AFTER_UPGRADE, BEFORE_UPGRADE, type Scenario } from "../scenario.ts";
import { jsonLines, outputIds, RUN } from "./parts.ts";

const fileToFile = { command: RUN, delivered: outputIds, formats: {} };
const shortRoute = (from: string) => ({ from, to: "out.jsonl", exit_on_empty: true });
const GROUP_ROUTE = {
  input: { file: { path: "in.jsonl", format: "raw", mode: "group_subscribe", group_id: "readers" } },
  output: { file: { path: "out.jsonl", format: "raw" } },
  exit_on_empty: true,
};

/** Appends records in the format of the file's name. Its time becomes a whole second, which a fixture restores exactly. */
function append(files: Folder, name: string, ids: readonly number[]): void {
  let text = jsonLines(ids);
  if (name.includes(".csv")) text = `${files.read(name) === "" ? "id\n" : ""}${ids.join("\n")}\n`;
  if (name.endsWith(".json")) text = JSON.stringify(ids.map((id) => ({ id })));
  files.write(name, name.endsWith(".gz") ? gzipSync(text).toString("latin1") : text, "a");

  const modified = Math.floor(Date.now() / 1000);
  utimesSync(`${files.path}/${name}`, modified, modified);
}

/** The route has stopped at the fourth record of a file, which a step could not evaluate. */
function stoppedIn(name: string): Scenario {
  return {
    ...fileToFile,
    route: shortRoute("in/"),
    feed: ({ files }, ids) => ids === BEFORE_UPGRADE && append(files, name, [...ids, ...AFTER_UPGRADE]),
    async record(installation) {
      const { files } = installation;
      const step = JSON.stringify({ filter: "number(id) != 4 or number('x') > 0" });
      files.write("stop.yaml", files.read("mqb.yaml").replace('"to"', `"steps":[${step}],$&`));
      await installation.run("run -c stop.yaml --no-metrics");
      files.remove("stop.yaml");
      assert.deepEqual(outputIds(installation), BEFORE_UPGRADE);
    },
  };
}

/** The file is overwritten in place with as many bytes, so only a comparison of the bytes shows the change. */
function rewritten(route: object, name: string): Scenario {
  return { ...fileToFile, route, feed: ({ files }, ids) => files.write(name, jsonLines(ids)) };
}

/** The log is rotated once before the upgrade. Afterward it grows, and is rotated and compressed before the next start. */
function rotated(route: object): Scenario {
  const rename = ({ path }: Folder, from: string, to: string) => renameSync(`${path}/${from}`, `${path}/${to}`);
  return {
    ...fileToFile,
    route,
    feed({ files }, ids) {
      if (ids === BEFORE_UPGRADE) return files.write("in.jsonl", jsonLines([1]));

      rename(files, "in.jsonl.1", "in.jsonl.3");
      files.write("in.jsonl.2.gz", gzipSync(files.read("in.jsonl") + jsonLines([4])).toString("latin1"));
      files.write("in.jsonl.1", jsonLines([5]));
      files.write("next", jsonLines([6]));
      rename(files, "next", "in.jsonl");

      // These writes can share a clock tick with the restore, and the rotations must be later and in order.
      const now = Date.now() / 1000;
      for (const [index, name] of ["in.jsonl.2.gz", "in.jsonl.1", "in.jsonl"].entries())
        utimesSync(`${files.path}/${name}`, now, now + index + 1);
    },
    async record(installation) {
      const { files } = installation;
      await installation.succeed(RUN);
      files.write("in.jsonl", jsonLines([2]), "a");
      rename(files, "in.jsonl", "in.jsonl.1");
      files.write("in.jsonl", jsonLines([3]));
      await installation.succeed(RUN);
    },
  };
}

/** The positions of local files, which have had several layouts. */
export const FILES: Record<string, Scenario> = {
  "pattern-of-formats": {
    ...fileToFile,
    route: shortRoute("in/*"),
    feed({ files }, ids) {
      const names = ["in/a.csv", "in/b.jsonl.gz", `in/c${ids.join("")}.json`];
      for (const [index, name] of names.entries()) append(files, name, ids.slice(index, index + 1));
    },
  },
  "unchanged-archive": {
    ...fileToFile,
    route: shortRoute("in/"),
    feed: ({ files }, ids) => append(files, `in/${ids.join("")}.csv.gz`, ids),
  },
  "stopped-in-csv": stoppedIn("in/a.csv"),
  "stopped-in-archive": stoppedIn("in/a.jsonl.gz"),
  "stopped-in-document": stoppedIn("in/a.json"),
  "rewritten-file": rewritten(shortRoute("in.jsonl"), "in.jsonl"),
  "rewritten-in-group": rewritten(GROUP_ROUTE, "in.jsonl"),
  "rewritten-in-folder": rewritten(shortRoute("in/"), "in/a.jsonl"),
  "rotated-file": rotated(shortRoute("in.jsonl")),
  "rotated-in-group": rotated(GROUP_ROUTE),
  "rotated-in-pattern": rotated(shortRoute("in*.jsonl")),
};
