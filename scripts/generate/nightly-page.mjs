import { read } from "./outputs.mjs";

export const NIGHTLY_PAGE = "docs/nightly.md";
/** The folder with the last result of each job, as `NAME.json`. */
export const RECORDS = "docs/nightly-results";

/**
 * The counts of one pair of systems. A round is an injected fault, or a run of the mirror fuzzer.
 * @typedef {object} NightlyCase
 * @property {string} name
 * @property {boolean} passed
 * @property {number} rounds
 * @property {number} [messages]
 * @property {number} [lost]
 * @property {number} [duplicated]
 * @property {string} [detail]
 *
 * @typedef {object} NightlyRecord
 * @property {string} commit
 * @property {string} date
 * @property {number} minutes
 * @property {number} passed
 * @property {number} failed
 * @property {number} skipped
 * @property {NightlyCase[]} cases
 */

const COUNTS = /** @type {const} */ (["rounds", "messages", "lost", "duplicated"]);

/**
 * @param {string[]} jobs
 * @param {(job: string) => NightlyRecord | undefined} [recordOf]
 */
export function nightlyPage(jobs, recordOf = readRecord) {
  const records = jobs.map((job) => ({ job, record: recordOf(job) }));
  const summary = records.map(({ job, record }) => {
    if (!record) return [`\`${job}\``, "not run", "", "", "", ...counts([])];
    return [
      `\`${job}\``,
      resultOf(record),
      `\`${record.commit}\``,
      record.date,
      record.minutes,
      ...counts(record.cases),
    ];
  });
  const details = records.flatMap(({ job, record }) => {
    if (!record?.cases.length) return [];
    const rows = record.cases.map((one) => [one.name, outcome(one.passed), ...counts([one]), one.detail ?? ""]);
    return [`## ${job}`, table(["case", "result", ...COUNTS, "details"], rows)];
  });
  const introduction = `The last result of each [nightly job](../CONTRIBUTING.md#test-tiers). \`npm run test:nightly JOB\` runs one and updates this page.
A round is one injected fault, or one run of the mirror fuzzer. At-least-once routes redeliver the batches in flight after a fault;
the [chaos test](../tests/chaos/README.md#verification) fails if there are more duplicates than that explains.`;
  const overview = table(["job", "result", "commit", "date", "minutes", ...COUNTS], summary);
  return `${["# Nightly results", `<!-- Generated from ${RECORDS}. -->`, introduction, overview, ...details].join("\n\n")}\n`;
}

/**
 * @param {string} job
 * @returns {NightlyRecord | undefined}
 */
function readRecord(job) {
  const text = read(`${RECORDS}/${job}.json`);
  return text === undefined ? undefined : JSON.parse(text);
}

/** @param {boolean} passed */
function outcome(passed) {
  return passed ? "passed" : "**failed**";
}

/** @param {NightlyRecord} record */
function resultOf({ passed, failed, skipped }) {
  const tests = passed + failed + skipped > 1 ? ` (${passed} passed, ${failed} failed, ${skipped} skipped)` : "";
  return outcome(failed === 0) + tests;
}

/**
 * The sum of each count. It is blank, not 0, if no case measures it.
 * @param {NightlyCase[]} cases
 */
function counts(cases) {
  return COUNTS.map((count) => {
    const values = cases.flatMap((one) => one[count] ?? []);
    return values.length === 0 ? "" : values.reduce((sum, value) => sum + value).toLocaleString("en");
  });
}

/**
 * @param {string[]} head
 * @param {(string | number)[][]} rows
 */
function table(head, rows) {
  return [head, head.map(() => "---"), ...rows].map((cells) => `| ${cells.join(" | ")} |`).join("\n");
}
