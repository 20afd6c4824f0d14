import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { TempDir } from "@mqb/testkit";
import { describe, expect, it, onTestFinished } from "vitest";

const root = fileURLToPath(new URL("../../../..", import.meta.url));
const prefix = process.env["MQB_TEST_KUBERNETES_PREFIX"];
const env = {
  ...process.env,
  PATH: `${prefix}/bin:${prefix}/libexec/docker/cli-plugins:${process.env["PATH"]}`,
  KUBECONFIG: process.env["MQB_TEST_KUBECONFIG"],
  DATABASE_URL: "postgres://mqb@postgres/mqb",
  POSTGRES_PASSWORD: "test-password",
};
const CHART = "deploy/helm/mqb -f deploy/helm/example-values.yaml";

/** Returns stdout and stderr of a shell command, which must succeed. */
function sh(command: string, input = "", cwd = root): string {
  const { status, stdout, stderr } = spawnSync("sh", ["-ec", command], { cwd, env, input, encoding: "utf8" });
  expect(status, `${command}\n${stdout}${stderr}`).toBe(0);
  return stdout + stderr;
}

/** Renders the workload, and returns its pod template. */
function podTemplate(options: string) {
  const manifest = sh(`helm template a ${CHART} -s templates/workload.yaml ${options}`);
  return JSON.parse(sh("kubectl create --dry-run=client -o json -f -", manifest)).spec.template;
}

/** Runs a route until the test ends and returns its metrics. */
async function scrape(mqb: string, directory: TempDir): Promise<string> {
  await directory.write("in.txt", "a\n");
  const input = { file: { path: "in.txt", format: "raw" }, middlewares: [{ metrics: {} }] };
  // A memory topic reports its backlog in messages, and a file in bytes.
  const b = { input: { memory: { topic: "b" } }, output: null };
  const routes = { a: { input, output: { file: { path: "out.txt" } } }, b };
  await directory.write("mqb.yaml", JSON.stringify({ routes }));
  const child = spawn(mqb, ["run", "--metrics-addr", "127.0.0.1:0"], { cwd: directory.path });
  let log = "";
  child.stderr.on("data", (chunk: Buffer) => (log += chunk.toString()));
  try {
    await expect.poll(() => log).toMatch(/http:\/\/127\.0\.0\.1:\d+/);
    const [origin] = /http:\/\/127\.0\.0\.1:\d+/.exec(log)!;
    for (const probe of ["live", "ready"])
      await expect.poll(async () => (await fetch(`${origin}/${probe}`)).status).toBe(200);
    return await (await fetch(`${origin}/metrics`)).text();
  } finally {
    child.kill();
    await once(child, "exit");
  }
}

describe.skipIf(prefix === undefined)("deployment files", () => {
  it("the chart installs and upgrades in a namespace with the restricted Pod Security Standard", async () => {
    const namespace = `test-${crypto.randomUUID()}`;
    sh(`kubectl create namespace ${namespace}`);
    onTestFinished(() => void sh(`kubectl delete namespace ${namespace} --wait=false`));
    sh(`kubectl label namespace ${namespace} pod-security.kubernetes.io/warn=restricted`);

    const installed = sh(`helm install orders ${CHART} -n ${namespace} --set secretEnv.TOKEN=hunter2,ports.hooks=8080`);
    expect(installed).toContain("STATUS: deployed");
    expect(installed).not.toContain("PodSecurity");
    sh(`kubectl -n ${namespace} get deployment,pdb,service,secret orders-mqb`);
    const annotation = "jsonpath={.spec.template.metadata.annotations.mqb/config}";
    const config = () => sh(`kubectl -n ${namespace} get deployment orders-mqb -o '${annotation}'`);
    await using directory = await TempDir.create();
    sh(`./mqb check -c ${await directory.write("mqb.yaml", config())}`);

    sh(
      `helm upgrade orders deploy/helm/mqb -n ${namespace} --set image.repository=r,image.tag=1,persistence.existingClaim=c --set-file config=deploy/compose/mqb.yaml`,
    );
    expect(config()).toContain("/data/dead-letters.jsonl");
  });

  it.each([
    ["replicas=3", undefined],
    ["persistence.allowEphemeral=true", { name: "data", emptyDir: {} }],
    ["replicas=1,persistence.existingClaim=c", { name: "data", persistentVolumeClaim: { claimName: "c" } }],
  ])("with %s, the volume at /data is %j, and the image is read-only", (values, expected) => {
    const { containers, volumes } = podTemplate(`--set ${values}`).spec;
    const [{ volumeMounts, securityContext }] = containers;
    const paths = volumeMounts.map(({ mountPath }: { mountPath: string }) => mountPath);

    expect(securityContext.readOnlyRootFilesystem).toBe(true);
    expect(paths.includes("/data")).toBe(expected !== undefined);
    expect(volumes.find(({ name }: { name: string }) => name === "data")).toEqual(expected);
  });

  it("each pod carries its configuration unchanged, and shares it with no other revision", async () => {
    await using directory = await TempDir.create();
    const config = `  # "ü" \\n {{ .Values }} $(HOME)\n  routes: { a: { from: "\${URL}", limit: 9007199254740993 } }`;
    const { metadata, spec } = podTemplate(`--set-file config=${await directory.write("mqb.yaml", config)}`);

    expect(metadata.annotations["mqb/config"]).toBe(`${config}\n`);
    expect(spec.volumes[0]).toEqual({
      name: "config",
      downwardAPI: { items: [{ path: "mqb.yaml", fieldRef: { fieldPath: "metadata.annotations['mqb/config']" } }] },
    });
    expect(sh(`helm template a ${CHART}`)).not.toContain("kind: ConfigMap");
  });

  it("a change to secretEnv rolls the pods, which do not contain the secret", () => {
    const [before, after] = ["hunter2", "hunter3"].map((token) => podTemplate(`--set secretEnv.TOKEN=${token}`));
    expect(after).not.toEqual(before);
    expect(JSON.stringify(after)).not.toContain("hunter3");
  });

  it("the chart rejects a schedule that every replica would run", () => {
    const template = "helm template a deploy/helm/mqb --set image.repository=r,image.tag=1,replicas=2";
    const schedule = "--set config.routes.r.schedule";
    expect(sh(`! ${template} ${schedule}=@daily`)).toContain("set its schedule.store");
    expect(sh(`${template} ${schedule}.cron=@daily ${schedule}.store=redis://r`)).toContain("redis://r");
  });

  it("the API server accepts a StatefulSet with a console, a network policy and any port name", () => {
    const namespace = `test-${crypto.randomUUID()}`;
    sh(`kubectl create namespace ${namespace}`);
    onTestFinished(() => void sh(`kubectl delete namespace ${namespace} --wait=false`));
    sh(`kubectl label namespace ${namespace} pod-security.kubernetes.io/warn=restricted`);
    const values = {
      ports: { payment_webhooks: 8080, "2": 8081 },
      extraArgs: ["--json"],
      persistence: { size: "1Gi" },
      console: { enabled: true, existingSecret: "tokens" },
      networkPolicy: { enabled: true, egress: [{ ports: [{ port: 5432 }] }] },
    };

    expect(sh(`helm install orders ${CHART} -n ${namespace} -f -`, JSON.stringify(values))).not.toContain("Warning");

    const get = (object: string) => JSON.parse(sh(`kubectl -n ${namespace} get ${object} -o json`)).spec;
    const { template, volumeClaimTemplates, serviceName } = get("statefulset/orders-mqb");
    const [container] = template.spec.containers;
    expect(volumeClaimTemplates).toMatchObject([{ metadata: { name: "data" } }]);
    expect(template.spec.volumes).toMatchObject([{ name: "config" }, { name: "tmp" }]);
    expect(container.volumeMounts).toContainEqual({ name: "data", mountPath: "/data" });
    expect(container.args.at(-1)).toBe("--json");
    expect(container.lifecycle.preStop.exec.command).toEqual(["sleep", "5"]);
    expect(container.env).toContainEqual({ name: "MQB_SHUTDOWN_TIMEOUT", value: "45s" });
    expect(container.env).toContainEqual({ name: "MQB_UI_REPLICAS", value: `${serviceName}:9091` });
    expect(template.spec.topologySpreadConstraints[0].labelSelector).toEqual({ matchLabels: template.metadata.labels });
    expect(get(`service/${serviceName}`).clusterIP).toBe("None");
    expect(get("service/orders-mqb").ports).toMatchObject([{}, { name: "2" }, { name: "payment-webhooks" }]);
    const { ingress, egress } = get("networkpolicy/orders-mqb");
    expect(ingress.at(-1)).toMatchObject({ ports: [{ port: 9091 }], from: [{ podSelector: {} }] });
    expect(egress).toMatchObject([{ ports: [{ port: 53 }, { port: 53 }] }, { ports: [{ port: 9091 }] }, {}]);
  });

  it("the pod's arguments and environment run mqb, and `kubectl exec` needs no options", async () => {
    await using directory = await TempDir.create();
    const route = {
      input: { memory: { topic: "t" } },
      output: { memory: { topic: "out" }, middlewares: [{ dlq: { endpoint: { file: { path: "failed.jsonl" } } } }] },
    };
    const values = "replicas=1,persistence.allowEphemeral=true,console.enabled=true";
    const [container] = podTemplate(`--set ${values}`).spec.containers;
    const config = await directory.write("mounted.yaml", JSON.stringify({ routes: { orders: route } }));
    const local = (text: string) => text.replace("/etc/mqb/mqb.yaml", config).replace(/^\/tmp$/, directory.path);
    const variables = container.env.map(({ name, value }: { name: string; value: string }) => [name, local(value)]);
    const podEnv = { PATH: process.env["PATH"], MQB_NO_BUILD: "1", MQB_UI_DEFAULT_ADDR: "127.0.0.1:0" };
    const options = { cwd: directory.path, env: { ...podEnv, ...Object.fromEntries(variables) } };
    const args = container.args.map((arg: string) => arg.replace("0.0.0.0:9090", "127.0.0.1:0"));
    const exec = (...command: string[]) => execFileSync(`${root}/mqb`, command, options).toString();

    const child = spawn(`${root}/mqb`, args, { ...options, stdio: "ignore" });
    const exited = once(child, "exit");
    onTestFinished(() => void child.kill("SIGKILL"));

    await expect.poll(() => exec("status")).toContain("orders");
    exec("dlq", "list", "orders");
    child.kill("SIGTERM");
    expect(await exited).toEqual([0, null]);
  });

  it.each([
    ["persistence.existingClaim=c", "several replicas cannot share"],
    ["persistence.size=1Gi,keda.enabled=true,keda.prometheusAddress=http://p", "scaling down would leave messages"],
    ["ports.web_hooks=1,ports.web-hooks=2", "needs a name and a number of its own"],
    ["ports.hooks=9090", "needs a name and a number of its own"],
    ["ports.hooks=80,terminationGracePeriodSeconds=15", "must be more than 15"],
  ])("the chart rejects %s", (values, reason) => {
    expect(sh(`! helm template a ${CHART} --set ${values}`)).toContain(reason);
  });

  it.each([
    ["secretEnv: { PIN: 12345678 }", "secretEnv.PIN"],
    ["secretEnv: { PIN: null }", "secretEnv.PIN"],
    ["image: { tag: 1.10 }", "image.tag"],
  ])("the chart rejects %s instead of changing the value", (values, name) => {
    expect(sh(`! helm template a ${CHART} -f -`, values)).toContain(`${name} must be a string`);
  });

  it("the chart's alert rules select only the series of its release", async () => {
    await using directory = await TempDir.create();
    const rendered = sh(
      `helm template a ${CHART} -n shop --set prometheusRule.enabled=true -s templates/monitoring.yaml`,
    );
    const rules = rendered.slice(rendered.indexOf("  groups:"));
    sh(`promtool check rules ${await directory.write("rules.yaml", rules)}`);
    const selectors = rules.match(/\b((mqb|nodejs|process)_\w+|up\b)(\{.*?\}|[ )[])/g)!;
    expect(selectors.length).toBeGreaterThan(5);
    for (const selector of selectors) expect(selector).toContain('{namespace="shop",job="a-mqb"');
  });

  it("the KEDA query counts a shared backlog once, and ignores paused and exclusive routes", async () => {
    await using directory = await TempDir.create();
    const rendered = sh(`helm template a ${CHART} -n shop --set keda.enabled=true,keda.prometheusAddress=http://p`);
    const sample = (name: string, labels: string, values: number) => ({
      series: `${name}{namespace="shop",job="a-mqb",${labels}}`,
      values: String(values),
    });
    const backlog = (labels: string, size: number) =>
      sample("mqb_endpoint_pending_messages", `side="input",${labels}`, size);
    const input_series = [
      backlog('instance="a",route="shared"', 5),
      backlog('instance="b",route="shared"', 5),
      backlog('instance="a",route="paused"', 70),
      backlog('instance="a",route="cursor"', 900),
      sample("mqb_route_role", 'instance="a",route="shared",role="paused"', 0),
      sample("mqb_route_role", 'instance="a",route="paused",role="paused"', 1),
      sample("mqb_route_exclusive", 'instance="a",route="cursor"', 1),
    ];
    const check = { expr: /query: (.*)/.exec(rendered)![1], exp_samples: [{ labels: "{}", value: 5 }] };
    const tests = [{ interval: "1m", input_series, promql_expr_test: [check] }];
    sh(`promtool test rules ${await directory.write("keda.yaml", JSON.stringify({ tests }))}`);
  });

  it("the chart renders its optional resources", () => {
    const options = "keda.enabled=true,keda.prometheusAddress=http://p,serviceMonitor.enabled=true";
    sh(`helm lint --strict ${CHART} --set ${options}`);
    const rendered = sh(`helm template orders ${CHART} --set ${options}`);
    for (const text of ["kind: ScaledObject", "kind: ServiceMonitor"]) expect(rendered).toContain(text);
    expect(sh(`helm template orders ${CHART} --set replicas=1,persistence.existingClaim=c`)).toContain(
      "type: Recreate",
    );
    expect(rendered).not.toContain("replicas: 3");
  });

  it("promtool accepts the metrics, alert rules and dashboard queries", async () => {
    await using directory = await TempDir.create();
    const metrics = await scrape(`${root}/mqb`, directory);
    sh("promtool check metrics", metrics);
    sh("promtool test rules tests/operations/test/deploy/alerts.test.yaml");

    const dashboard = readFileSync(`${root}/deploy/monitoring/dashboard.json`, "utf8");
    const { panels } = JSON.parse(dashboard) as { panels: { targets: { expr: string }[] }[] };
    const rules = panels
      .flatMap(({ targets }) => targets)
      .map(({ expr }, i) => ({ record: `query${i}`, expr: expr.replaceAll("$__rate_interval", "1m") }));
    sh(
      `promtool check rules ${await directory.write("rules.yaml", JSON.stringify({ groups: [{ name: "g", rules }] }))}`,
    );
    const alerts = readFileSync(`${root}/deploy/monitoring/alerts.yaml`, "utf8");
    // Some metrics exist only after a failure.
    const known = metrics + readFileSync(`${root}/packages/host/test/golden/metrics.txt`, "utf8");
    // These need a broker or a database; the tests of the alerts scrape them.
    const external = ["mqb_route_retained_bytes", "mqb_route_delivery_latency_seconds_bucket"];
    for (const name of (dashboard + alerts).match(/\b(?:mqb|nodejs|process)_\w+/g)!)
      if (!external.includes(name)) expect(known).toContain(`# TYPE ${name} `);
  });

  it("the Compose files and GitHub workflows are valid", () => {
    sh("docker-compose -f deploy/compose/compose.yaml config -q && docker-compose -f tests/compose.yaml config -q");
    sh("./mqb check -c deploy/compose/mqb.yaml");
    sh("actionlint");
  });

  it("the Compose example has a valid route", () => {
    sh(`DATABASE_URL=postgres://localhost/shop ${root}/mqb check -c ${root}/deploy/compose/mqb.yaml`);
  });
});
