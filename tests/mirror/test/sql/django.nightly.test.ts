import { execFile } from "node:child_process";
import { cpSync, readFileSync } from "node:fs";
import { promisify } from "node:util";
import { TempDir } from "@mqb/testkit";
import { expect, it, onTestFinished } from "vitest";
import { mirrorUri, runCli, startCli } from "../../../sql/test/cli.ts";
import { createDatabase, type Database } from "../../../sql/test/databases.ts";

const run = promisify(execFile);
const PACKAGES = ["Django==5.2.20", "psycopg[binary]==3.3.11", "PyMySQL==1.2.4"];

/** `MQB_TEST_DJANGO_PYTHON` names a Python that has the packages. Without it, they are installed into `dir`. */
async function findPython(dir: TempDir): Promise<string> {
  const given = process.env["MQB_TEST_DJANGO_PYTHON"];
  if (given) return given;

  await run("python3", ["-m", "venv", dir.file("venv")]);
  await run(dir.file("venv/bin/python"), ["-m", "pip", "install", "--quiet", ...PACKAGES]);
  return dir.file("venv/bin/python");
}

/** Returns the arguments of the recipe's commands, for these databases. */
function recipeCommands(source: Database, target: Database): string[][] {
  const recipe = readFileSync(new URL("../../../../docs/copy/migrate-a-database.md", import.meta.url), "utf8");
  const section = recipe.slice(recipe.indexOf("## Between different systems"));
  const variables: Record<string, string> = {
    '"$MIRROR"': mirrorUri(source),
    '"$TARGET"': target.url + /^export TARGET='[^?]+(.*)'$/m.exec(section)![1],
  };
  return Array.from(section.matchAll(/^mqb (\w+ "\$MIRROR".*)$/gm), ([, line = ""]) =>
    line.split(" ").map((word) => variables[word] ?? word),
  );
}

it("moves a Django application from MariaDB to PostgreSQL as the recipe says", { timeout: 900_000 }, async () => {
  const dir = await TempDir.create();
  onTestFinished(() => dir.remove());
  const python = await findPython(dir);
  const project = dir.file("project");
  cpSync(new URL("django", import.meta.url), project, { recursive: true });
  const django = async ({ url }: Database, ...args: string[]): Promise<string> => {
    const env = { ...process.env, DATABASE_URL: url, DJANGO_SETTINGS_MODULE: "settings" };
    return (await run(python, args, { cwd: project, env })).stdout;
  };
  const write = (database: Database, number: number) => django(database, "application.py", "write", String(number));
  const read = async (database: Database) => JSON.parse(await django(database, "application.py", "read")) as object;

  const source = await createDatabase("mariadb");
  const target = await createDatabase("postgres");
  await target.query(`ALTER DATABASE ${target.name} SET timezone = 'Asia/Tokyo'`);
  await django(source, "-m", "django", "makemigrations", "--skip-checks", "shop");
  for (const database of [source, target]) await django(database, "-m", "django", "migrate", "--skip-checks");
  // An application that has evolved has other ids for its content types and permissions than a new database.
  await source.query("UPDATE auth_permission SET id = id + 10 ORDER BY id DESC");
  await write(source, 1);

  const [copy = [], switchover = []] = recipeCommands(source, target);
  await using mirror = startCli(dir.path, ...copy);
  await write(source, 2);
  const copied = expect.poll(() => target.query("SELECT count(*) FROM shop_tag"), { timeout: 300_000 }).toEqual(["2"]);
  await Promise.race([copied, mirror.ended.then(() => expect.fail(mirror.stderr))]);
  await write(source, 3);

  const result = await runCli(dir.path, ...switchover);
  expect(result.code, result.stdout + result.stderr).toBe(0);
  expect(result.stdout).not.toContain("note:");
  expect((await mirror.ended).code, mirror.stderr).toBe(0);
  expect(await read(target)).toEqual(await read(source));

  for (const database of [source, target]) await write(database, 4);
  for (const table of ["auth_user", "shop_tag", "shop_order"]) {
    const select = `SELECT id FROM ${table} ORDER BY id`;
    expect(await target.query(select), table).toEqual(await source.query(select));
  }
});
