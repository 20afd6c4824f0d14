// Runs the jobs of cases.mjs with one checkout, and checks their output.
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { appendFileSync, existsSync, mkdirSync, readFileSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { here } from "../paths.mjs";
import { withClient } from "../postgres.mjs";
import { measure, routeCommand } from "../process.mjs";

const JSON_LINES = { file: "records.jsonl" };
const CHARACTERS_PER_WRITE = 2 ** 20;

/** A run with this share of the messages is subtracted from the full one. */
const SHORT_SHARE = 0.1;

/**
 * @typedef {object} Cost
 * @property {number} cpu  Seconds for each message, without startup.
 * @property {number} wall
 * @property {number} rss  Peak bytes.
 * @property {string} [digest]  Equal for equal output.
 */
export class Runner {
  #options;
  #folder;
  #readBack = new Map();

  /** @param {{ root: string, cli: string, scratch: string }} options */
  constructor(options) {
    this.#options = options;
    this.#folder = join(options.scratch, "run");
  }

  /**
   * Measures a job on the first `count` values of `input`. Throws if a run writes the wrong number of records.
   * @param {"command" | "library"} via
   * @returns {Promise<Cost>}
   */
  cost(job, input, count, via) {
    return costPerMessage(count, async (length) => {
      const from = await this.#source(job, input, length);
      const { records, ...sample } = await (job.database
        ? this.#toTable(job, from, via)
        : this.#toFile(job, from, via));

      const expected = job.records?.(input.values().take(length)) ?? length;
      if (records !== expected) throw new Error(`${job.title}: ${records} records instead of ${expected}`);
      return sample;
    });
  }

  /** @returns {Promise<Cost>} */
  plainLoop(input, count) {
    return costPerMessage(count, (length) => {
      const files = [this.#generate(input, length), join(this.#options.scratch, "plain.jsonl")];
      return measure([process.execPath, here("steps/plain-loop.mjs"), ...files]);
    });
  }

  /** Returns the path of a file with the first `count` lines of `input`. */
  #generate({ name, values, format }, count) {
    const path = join(this.#options.scratch, `${count}-${name}`);
    if (existsSync(path)) return path;

    let text = "";
    for (const value of values().take(count)) {
      text += `${format(value)}\n`;
      if (text.length < CHARACTERS_PER_WRITE) continue;
      appendFileSync(path, text);
      text = "";
    }
    appendFileSync(path, text);

    // Otherwise the kernel would write it back during the first runs.
    execFileSync("sync", [path]);
    return path;
  }

  /** Returns the route's source. If the job reads another form than lines, mqb converts them first. */
  async #source({ from }, input, count) {
    const lines = this.#generate(input, count);
    if (!from) return lines;

    const path = `${lines}-${hash("sha1", JSON.stringify(from))}-${from.file}`;
    if (!existsSync(path)) await this.#run({ from: lines, to: endpoint(from, path, from.steps) });
    return endpoint(from, path, from.readSteps ?? from.steps);
  }

  async #toFile({ to = JSON_LINES, steps, route, plugins }, from, via) {
    const sample = await this.#run({ from, steps, to: endpoint(to, to.file, to.steps), ...route }, via, plugins);
    const path = join(this.#folder, to.file);
    const bytes = readFileSync(path);
    if (to === JSON_LINES) return { ...sample, ...describeLines(bytes) };

    // The command and the library usually write the same bytes, which are then read back only once.
    const digest = digestOf(bytes);
    if (!this.#readBack.has(digest)) this.#readBack.set(digest, await this.#describeRecords(to, path));
    return { ...sample, ...this.#readBack.get(digest), ...(to.isOpaque ? {} : { digest }) };
  }

  async #describeRecords(stored, path) {
    const moved = join(this.#options.scratch, stored.file);
    renameSync(path, moved);
    await this.#run({ from: endpoint(stored, moved, stored.readSteps ?? stored.steps), to: JSON_LINES.file });
    return describeLines(readFileSync(join(this.#folder, JSON_LINES.file)));
  }

  async #toTable({ database, key, plugins }, from, via) {
    const select = "SELECT * FROM records ORDER BY id";
    const options = `table=records${key ? `&key=${key}` : ""}`;
    const describe = (rows) => ({ records: rows.length, digest: digestOf(JSON.stringify(rows)) });

    if (database === "PostgreSQL") {
      return withClient(async (url, client) => {
        const sample = await this.#run({ from, to: `${url}&${options}` }, via, plugins);
        return { ...sample, ...describe((await client.query(select)).rows) };
      });
    }

    const sample = await this.#run({ from, to: `sqlite://records.db?${options}` }, via, plugins);
    const sqlite = new DatabaseSync(join(this.#folder, "records.db"));
    const rows = sqlite.prepare(select).all();
    sqlite.close();
    return { ...sample, ...describe(rows) };
  }

  /** Runs a route to its end in an empty folder, so that it finds no checkpoint. */
  #run(options, via = "command", plugins = []) {
    const { root, cli } = this.#options;
    rmSync(this.#folder, { recursive: true, force: true });
    mkdirSync(this.#folder);

    const route = { ...options, exit_on_empty: true };
    const command =
      via === "command"
        ? routeCommand([process.execPath, cli, "run"], join(this.#folder, "mqb.json"), "bench", route)
        : [process.execPath, here("steps/library.mjs"), JSON.stringify({ root, plugins: ["file", ...plugins], route })];
    return measure(command, { cwd: this.#folder, env: { ...process.env, MQB_NO_BUILD: "1" } });
  }
}

/** Subtracts a short run from a full one, which removes the startup. */
async function costPerMessage(count, run) {
  const shortCount = Math.ceil(count * SHORT_SHARE);
  const short = await run(shortCount);
  const full = await run(count);
  const perMessage = (key) => (full[key] - short[key]) / (count - shortCount);
  return { ...full, cpu: perMessage("cpu"), wall: perMessage("wall") };
}

function endpoint({ options }, path, steps) {
  return { uri: path, ...options, steps };
}

function describeLines(bytes) {
  let records = 0;
  for (let end = bytes.indexOf("\n"); end !== -1; end = bytes.indexOf("\n", end + 1)) records++;
  return { records, digest: digestOf(bytes) };
}

function digestOf(data) {
  return hash("sha256", data).slice(0, 10);
}
