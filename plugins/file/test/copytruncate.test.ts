import { copyFile, truncate, writeFile } from "node:fs/promises";
import { expect, it } from "vitest";
import { lines, Workspace } from "./support.ts";

const config = { path: "app.log", format: "raw", mode: "group_subscribe", group_id: "g" } as const;

it("delivers each line once with copytruncate, both while running and while stopped", async () => {
  await using workspace = await Workspace.create();
  await workspace.append("app.log", lines(0, 1000));
  const context = workspace.context();
  const source = await workspace.source(config, context);
  const received: string[] = [];
  const takeUntil = async (count: number) => {
    while (received.length < count) received.push(...(await source.take(300)));
  };
  await takeUntil(1000);
  await copyFile(workspace.dir.file("app.log"), workspace.dir.file("app.log.1"));
  await truncate(workspace.dir.file("app.log"));
  await workspace.append("app.log", lines(1000, 1050));
  await takeUntil(1050);
  await source.close();
  const warned = () => context.log.entries.filter(({ level }) => level === "warn").length;
  expect(warned()).toBe(0);

  await writeFile(workspace.dir.file("app.log"), lines(1050, 1060));
  const later = workspace.context({ drain: {} });
  received.push(...(await (await workspace.source(config, later)).drain()));
  expect(received).toEqual(lines(0, 1060).split("\n").slice(0, -1));
  expect(later.log.entries.filter(({ level }) => level === "warn")).toHaveLength(1);
});
