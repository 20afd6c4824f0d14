import { normalized } from "./similar-options.ts";

/** Flags of `mqb copy` that users write as parameters. */
const FLAGS =
  "limit last filter handler batch_size concurrency on_error wait drain follow peek resume overwrite append".split(" ");

/** What a route has in place of those flags. */
const IN_ROUTE: Readonly<Record<string, string>> = {
  filter: "write it under steps",
  handler: "write handler: FILE next to from and to",
  batch_size: "write it next to from and to",
  concurrency: "write it next to from and to",
  on_error: "write it next to from and to",
  drain: "set exit_on_empty",
};

/** The middlewares that do a job, by the usual names of that job. */
const JOBS: Readonly<Record<string, string>> = {
  "rename set mask hash compute cast": 'use the step "edit"',
  "regex grok extract": 'use the step "edit" with compute and extract()',
  "remove drop exclude": 'use the step "edit" with remove',
  "keep select columns fields": 'use the step "edit" with keep',
  "retry retries max_retries max_attempts": 'use the step "retry"',
  "dlq dead_letter": 'use the step "dlq"',
  "rate rate_limit throttle": 'use the step "limiter"',
  "explode unnest unwind": 'use the step "split"',
};

/** The hint for an unknown option or middleware that is named after the job of a middleware, such as `rename.price`. */
export function middlewareHint(name: string): string | undefined {
  const [job = ""] = name.split(".");
  return Object.entries(JOBS).find(([names]) => names.split(" ").includes(normalized(job)))?.[1];
}

/** The hint for an unknown parameter or `|name` of a URI that belongs somewhere else. */
export function uriPartHint(name: string): string | undefined {
  const isRestOfToken = /^[^{]*\}/.test(name);
  if (isRestOfToken)
    return "the filters of a template are json, base64 and raw; for folders by time, set partition_time";

  const flag = normalized(name);
  if (!FLAGS.includes(flag)) return middlewareHint(name);

  const inCopy = `it is a flag of mqb copy: pass --${flag.replace("_", "-")}`;
  return IN_ROUTE[flag] === undefined ? inCopy : `${inCopy}; in a route, ${IN_ROUTE[flag]}`;
}
