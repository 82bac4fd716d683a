// Two real Kubernetes nodes inside the namespaces of a suite. Nothing in them has a route out.
import { execFile } from 'node:child_process'
import { chownSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { installDebian, Process } from '../../support/index.ts'
import { isIsolated } from '../../support/isolation.ts'
import { type ControlPlane, startControlPlane } from './control-plane.ts'
import { buildImages } from './images.ts'
import { connectNodes, inNetworkOf, NODES } from './network.ts'
import { startNode } from './node.ts'
import { PATIENCE_MS } from './patiently.ts'
import { keepPodLogs, type PodLogs } from './pod-logs.ts'

export const TIMEOUT = `--timeout=${PATIENCE_MS}ms`
const VOLUMES = 3

export interface Cluster extends ControlPlane {
  readonly logs: PodLogs
  /** The pods to which kube-proxy sends the suite's requests at this moment. */
  addressesInService(): Promise<string[]>
  /**
   * Makes the kernel forget the suite's connections through Services to this pod. It keeps one that
   * got no answer for two minutes, and kube-proxy removes only those of UDP. A new connection that
   * happens to get the same source port would go to the same pod, whatever the rules say by then.
   */
  forgetConnectionsTo(address: string): Promise<void>
}

/** It stops when the test, or the file, ends. */
export async function startCluster(): Promise<Cluster> {
  if (!isIsolated) throw new Error('Kubernetes would change the network of this machine.')
  for (const program of ['containerd', 'conntrack', 'iptables']) await installDebian(program)
  await connectNodes()
  const images = await buildImages()
  const plane = await startControlPlane()
  const logFolders: string[] = []
  for (const node of NODES) logFolders.push(await startNode(node, plane, images))
  const logs = keepPodLogs(logFolders)
  for (const { name } of NODES) {
    await plane.kubectl('wait', `node/${name}`, '--for=create', TIMEOUT)
    await plane.kubectl('wait', `node/${name}`, '--for=condition=Ready', TIMEOUT)
    startProxy(plane, name, inNetworkOf(name))
  }
  // This one lets the suite's clients reach Services. It only borrows the name of a node.
  startProxy(plane, NODES[0].name, [])
  await addVolumes(plane)
  return { ...plane, logs, addressesInService, forgetConnectionsTo }
}

async function addressesInService(): Promise<string[]> {
  const { stdout } = await promisify(execFile)('iptables-save', ['--table', 'nat'])
  // Only the rules of a Service name a pod in this way. A pod's own chain can outlast them.
  return Array.from(stdout.matchAll(/^-A KUBE-SVC-.* -> ([\d.]+):/gm), ([, address]) => address)
}

async function forgetConnectionsTo(address: string): Promise<void> {
  const flags = ['--delete', '--dst-nat', `--reply-src=${address}`]
  await promisify(execFile)('conntrack', flags).catch((error: unknown) => {
    // It also fails when it finds nothing to delete.
    if (!String(error).includes(' 0 flow entries')) throw error
  })
}

function startProxy({ programs, kubeconfig }: ControlPlane, node: string, prefix: string[]): void {
  const flags = [
    `--kubeconfig=${kubeconfig}`,
    `--hostname-override=${node}`,
    '--proxy-mode=iptables',
    '--oom-score-adj=0',
    // With 0, it leaves the kernel's settings alone. The size of the table is the whole machine's.
    '--conntrack-max-per-core=0',
    '--conntrack-tcp-timeout-established=0',
    '--conntrack-tcp-timeout-close-wait=0',
  ]
  new Process([...prefix, join(programs, 'kube-proxy'), ...flags], { name: 'kube-proxy' })
}

/** Both nodes see these folders, so a volume follows its pod as a cloud's disk does. */
async function addVolumes({ folder, kubectl }: ControlPlane): Promise<void> {
  const items = Array.from({ length: VOLUMES }, (_, index) => {
    const name = `volume-${index}`
    const path = join(folder, name)
    mkdirSync(path)
    // The kubelet does not apply fsGroup to a hostPath.
    chownSync(path, 1_000, 1_000)
    const spec = {
      capacity: { storage: '1Gi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path },
    }
    return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec }
  })
  const file = join(folder, 'volumes.json')
  writeFileSync(file, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }))
  await kubectl('create', `--filename=${file}`)
}
