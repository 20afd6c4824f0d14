// Drains the routes given as JSON. Kills itself once they have delivered the given number of messages.
import { createBridge, createRegistry } from "@mqb/core";
import mysql from "@mqb/mysql";
import postgres from "@mqb/postgres";
import sqlite from "@mqb/sqlite";
import standard from "@mqb/standard";

const [configs = "{}", killAfter] = process.argv.slice(2);
const bridge = createBridge({ registry: createRegistry([standard, postgres, mysql, sqlite]), log: console });
const routes = Object.entries(JSON.parse(configs)).map(([name, config]) => bridge.route(name, config));
function killIfDue() {
  const delivered = routes.reduce((sum, route) => sum + route.status().accounting.delivered, 0);
  if (delivered >= Number(killAfter)) process.kill(process.pid, "SIGKILL");
}
const timer = setInterval(killIfDue, 1);
await Promise.all(routes.map((route) => route.start()));
const results = await Promise.all(routes.map((route) => route.done));
clearInterval(timer);
killIfDue();
await bridge.stop();
if (results.some(({ outcome, accounting }) => outcome !== "completed" || accounting.dropped > 0)) process.exitCode = 1;
