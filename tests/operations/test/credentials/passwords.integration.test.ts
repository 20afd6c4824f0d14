import { randomUUID } from "node:crypto";
import { rename } from "node:fs/promises";
import { httpStub } from "@mqb/testkit";
import { describe, expect, it } from "vitest";
import { type Account, SERVERS } from "./servers.ts";
import { createWorkspace } from "./workspace.ts";

const IS_NIGHTLY = process.env["MQB_TEST_NIGHTLY"] === "1";

/** Every password starts and ends with these. They are too long to occur in a random name, and no encoder changes them. */
const HEAD = "Xq7HeadJ";
const TAIL = "Zk9TailW";
const PIECES = [..."/#?@:%+=& \"'\\$|,", "$HOME", "${HOME}", "${payload:id}", "${env:HOME}", "%zz", "%FF", "ü€"];
const PASSWORDS = [PIECES.join("x"), ...(IS_NIGHTLY ? PIECES : [])].map((piece) => HEAD + piece + TAIL);
const REJECTED =
  /authentication failed|access denied|access.refused|WRONGPASS|authorization violation|not authorized|wrong password| 401 /i;

interface Origin {
  readonly reference: string;
  readonly variables?: Record<string, string>;
  readonly envVars?: Record<string, string>;
}

/** The variable's name does not reveal that it is a secret. */
const ORIGINS: Readonly<Record<string, (password: string) => Origin>> = {
  variable: (password) => ({ reference: "${VALUE}", variables: { VALUE: password } }),
  env_vars: (password) => ({ reference: "${VALUE}", envVars: { VALUE: password } }),
  file: () => ({ reference: "${file:secret}" }),
};

const source = { file: { path: "in.jsonl", format: "raw" } };
/** Each returns a route, or `undefined` if the endpoint has no such place. */
const PLACES: Readonly<Record<string, (account: Account, user: string, reference: string) => object | undefined>> = {
  URI({ uri, mirror }, user, reference) {
    const endpoint = uri(`${user}:${reference}@`);
    return mirror ? { from: endpoint, to: "sqlite://mirror.db" } : { from: "in.jsonl", to: endpoint };
  },
  url: ({ endpoint }, user, reference) => endpoint && { input: source, output: endpoint(`${user}:${reference}@`) },
  option: ({ uri, options }, _, reference) =>
    options && { from: "in.jsonl", to: { uri: uri(""), ...options(reference) } },
};

const uniqueUser = (): string => `login${randomUUID().replaceAll("-", "").slice(0, 16)}`;

/** Searches the text, and whatever it may contain in Base64. */
function expectNoPassword(text: string): void {
  const decoded = Array.from(text.matchAll(/[\w+/-]{8,}/g), ([run]) =>
    [0, 1, 2, 3].map((offset) => Buffer.from(run.slice(offset), "base64").toString("latin1")),
  );
  expect(`${text}\n${decoded.flat().join("\n")}`).not.toMatch(new RegExp(`${HEAD}|${TAIL}`, "i"));
}

async function configure(route: object, origin: (password: string) => Origin) {
  const workspace = await createWorkspace();
  const setPassword = async (password: string) => {
    const { variables, envVars = {} } = origin(password);
    // Creating a replication slot waits for the transactions of other tests.
    const routes = { r: { ...route, startup_timeout_ms: 200_000 } };
    await workspace.folder.write("config.yml", JSON.stringify({ env_vars: envVars, routes }));
    await workspace.folder.write("secret", `${password}\n`);
    return variables;
  };
  return { ...workspace, setPassword };
}

describe.each(Object.entries(SERVERS))("%s", (_, createAccount) => {
  it.each(PASSWORDS)("accepts the password %s from each origin, and no output shows it", async (password) => {
    const user = uniqueUser();
    const account = await createAccount(user, password);
    await account.mirror?.insert(1);

    for (const [originName, origin] of Object.entries(ORIGINS)) {
      for (const [placeName, place] of Object.entries(PLACES)) {
        const route = place(account, user, origin(password).reference);
        if (!route) continue;
        const { setPassword, run } = await configure(route, origin);

        const variables = await setPassword(password);
        const drained = await run(["run", "--drain", "--no-metrics"], variables);
        expect(drained.code, `${originName} in ${placeName}: ${drained.output}`).toBe(0);
        expectNoPassword(drained.output);

        // The first password has every awkward character, so the others only have to log in.
        if (password !== PASSWORDS[0]) continue;
        const described = [await run(["config", "show"], variables), await run(["explain"], variables)];
        expect(described.map(({ code }) => code)).toEqual([0, 0]);

        const other = await configure(route, origin);
        const wrong = other.start(["run", "--no-metrics"], await other.setPassword(`${password}2`));
        await wrong.waitFor(REJECTED);
        for (const { output } of [...described, await wrong.stop()]) expectNoPassword(output);
      }
    }
  });
});

it.each(["PostgreSQL CDC", "MariaDB CDC"])("a mirror of %s continues with a rotated secret file", async (name) => {
  // Like a secret manager, this alternates between two users, so that the old login works until the file is read again.
  const [user, password] = [uniqueUser(), PASSWORDS[0]!];
  const [nextUser, nextPassword] = [uniqueUser(), `${HEAD}q8Zr/Tk2+Lm9xW==${TAIL}`];
  await SERVERS[name]!(nextUser, nextPassword);
  const account = await SERVERS[name]!(user, password);
  const route = { from: account.uri("${file:secret}@"), to: "sqlite://mirror.db" };
  const { setPassword, folder, start, run } = await configure(route, ORIGINS["file"]!);
  const rows = async (): Promise<string> => {
    await run(["copy", "sqlite://mirror.db?table=t", "rows.jsonl", "--overwrite"]);
    return await folder.read("rows.jsonl").catch(() => "");
  };

  await account.mirror!.insert(1);
  await setPassword(`${user}:${password}`);
  const running = start(["run", "--no-metrics", "--watch"]);
  await running.waitFor(/Started 1 of 1/);
  await expect.poll(rows, { interval: 200 }).toBe('{"id":1}\n');

  await rename(await folder.write("next", `${nextUser}:${nextPassword}`), folder.file("secret"));
  await running.waitFor(/configuration reloaded.* changed=1/);
  await account.mirror!.insert(2);
  await expect.poll(rows, { interval: 200 }).toBe('{"id":1}\n{"id":2}\n');
  expectNoPassword((await running.stop()).output);
});

it.each(PASSWORDS)("a copy logs in with %s from a variable and from a file", async (password) => {
  const user = uniqueUser();
  const { uri } = await SERVERS["PostgreSQL"]!(user, password);
  const { folder, run } = await createWorkspace();
  await folder.write("secret", password);

  const written = await run(["copy", "in.jsonl", uri(`${user}:\${VALUE}@`)], { VALUE: password });
  const read = await run(["copy", uri(`${user}:\${file:secret}@`), "out.jsonl"]);
  expect(await folder.read("out.jsonl"), written.output + read.output).toBe('{"id":1}\n');
  expectNoPassword(written.output + read.output);
});

it.each(PASSWORDS)("a dead letter does not show %s if the server quotes it", async (password) => {
  await using server = await httpStub(({ headers }) => ({
    status: 400,
    json: { invalid: [headers.authorization!.slice(6), encodeURIComponent(password), password] },
  }));
  const to = `http://app:\${file:secret}@127.0.0.1:${server.port}/x`;
  const { setPassword, folder, run } = await configure(
    { from: "in.jsonl", to, dead_letter: "dead.jsonl" },
    ORIGINS["file"]!,
  );
  await setPassword(password);

  const { output } = await run(["run", "--drain", "--no-metrics"]);
  const letter = await folder.read("dead.jsonl");
  expect(letter).toContain("invalid");
  expectNoPassword(output + letter);
});
