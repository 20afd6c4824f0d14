import { generateKeyPairSync } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

const TOKEN = "test-token";

/** @type {import("../services-lib/server.mjs").Server} */
export default {
  name: "kubernetes",
  description: "The Kubernetes API server without nodes, and helm, kubectl, promtool and actionlint",
  // For promtool, which the conda-forge package lacks.
  packages: ["prometheus"],
  conda: [
    "kubernetes-server=1.34.3",
    "kubernetes-client=1.34.3",
    "kubernetes-helm=4.2.0",
    "etcd=3.4.16",
    "docker-compose",
    "actionlint=1.7.12",
  ],
  user: "nobody",
  ports: { main: 26443, etcd: 26479, peer: 26480 },
  async start(runtime) {
    const write = (/** @type {string} */ name, /** @type {string | Buffer} */ content) => {
      writeFileSync(join(runtime.data, name), content);
      runtime.chown(join(runtime.data, name));
    };
    const { certificate, key } = await runtime.certificates();
    const { privateKey } = generateKeyPairSync("ec", { namedCurve: "prime256v1" });
    write("signing.key", privateKey.export({ type: "sec1", format: "pem" }));
    write("tokens.csv", `${TOKEN},admin,1,system:masters\n`);
    const cluster = { server: `https://localhost:${runtime.ports["main"]}`, "certificate-authority": runtime.ca };
    write(
      "kubeconfig",
      JSON.stringify({
        clusters: [{ name: "test", cluster }],
        users: [{ name: "test", user: { token: TOKEN } }],
        contexts: [{ name: "test", context: { cluster: "test", user: "test" } }],
        "current-context": "test",
      }),
    );
    const etcd = `http://127.0.0.1:${runtime.ports["etcd"]}`;
    const peer = `--listen-peer-urls=http://127.0.0.1:${runtime.ports["peer"]}`;
    await runtime.spawn(["etcd", `--listen-client-urls=${etcd}`, `--advertise-client-urls=${etcd}`, peer], {
      role: "etcd",
    });
    await runtime.spawn([
      "kube-apiserver",
      `--etcd-servers=${etcd}`,
      "--bind-address=127.0.0.1",
      "--advertise-address=127.0.0.1",
      "--endpoint-reconciler-type=none",
      `--secure-port=${runtime.ports["main"]}`,
      `--tls-cert-file=${certificate}`,
      `--tls-private-key-file=${key}`,
      "--token-auth-file=tokens.csv",
      "--authorization-mode=RBAC",
      "--service-account-key-file=signing.key",
      "--service-account-signing-key-file=signing.key",
      "--service-account-issuer=https://localhost",
      "--service-cluster-ip-range=127.1.0.0/24",
    ]);
  },
  async ready(runtime) {
    await runtime.run(["kubectl", "--kubeconfig=kubeconfig", "get", "--raw=/readyz"]);
  },
  env: (runtime) => ({
    MQB_TEST_KUBECONFIG: join(runtime.data, "kubeconfig"),
    MQB_TEST_KUBERNETES_PREFIX: runtime.prefix,
  }),
};
