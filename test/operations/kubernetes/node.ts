// A node: containerd and a kubelet, in namespaces and control groups of their own.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { installDebian, Process, run } from '../../support/index.ts'
import { CGROUP_VERSION, createControlGroups } from './control-groups.ts'
import type { ControlPlane } from './control-plane.ts'
import { PAUSE_IMAGE } from './images.ts'
import { CONTROL_PLANE, type NodeAddresses } from './network.ts'

/** What a kubelet wants of the whole machine. node.sh only pretends that it is so. */
const KERNEL_SETTINGS = {
  'vm/overcommit_memory': 1,
  'vm/panic_on_oom': 0,
  'kernel/panic': 10,
  'kernel/panic_on_oops': 1,
  'kernel/keys/root_maxkeys': 1_000_000,
  'kernel/keys/root_maxbytes': 25_000_000,
}

/** The machine's real values of the settings that a kubelet would change. */
export function readKernelSettings(): string[] {
  return Object.keys(KERNEL_SETTINGS).map(
    (name) => `${name}=${readFileSync(`/proc/sys/${name}`, 'utf8')}`,
  )
}

/** Runs `ctr`, the client of a node's containerd. */
export function containerd(node: string, ...args: string[]): Promise<string> {
  return run(['ctr', '--address', socketOf(node), '--namespace', 'k8s.io', ...args])
}

const socketOf = (node: string): string => `/run/${node}/containerd/containerd.sock`

/** Returns the folder in which the node keeps the logs of its pods. */
export async function startNode(
  { name, address, podRange }: NodeAddresses,
  { programs, kubeconfig, folder: parent }: ControlPlane,
  images: string,
): Promise<string> {
  const plugins = dirname(await installDebian('host-local'))
  const folder = join(parent, name)
  for (const each of [join(folder, 'cni'), `/run/${name}`]) mkdirSync(each, { recursive: true })
  writeFileSync(join(folder, 'cni/pods.conflist'), JSON.stringify(podNetwork(podRange)))
  writeFileSync(join(folder, 'containerd.toml'), containerdConfig(plugins, join(folder, 'cni')))
  writeFileSync(join(folder, 'kubelet.json'), JSON.stringify(KUBELET_CONFIG))

  const groups = createControlGroups(`${basename(parent)}-${name}`)
  const namespaces = ['--mount', '--pid', '--uts', '--ipc', '--mount-proc']
  const node = new Process(
    [
      ...['nsenter', `--net=/run/netns/${name}`],
      ...['unshare', ...namespaces, '--fork', '--kill-child'],
      ...['bash', join(import.meta.dirname, 'node.sh'), name, folder],
      ...[join(programs, 'kubelet'), `--config=${folder}/kubelet.json`],
      ...[`--kubeconfig=${kubeconfig}`, `--node-ip=${address}`],
    ],
    {
      name,
      env: {
        CGROUP_VERSION: String(CGROUP_VERSION),
        CGROUPS: groups.join(' '),
        KERNEL_SETTINGS: Object.entries(KERNEL_SETTINGS)
          .map((setting) => setting.join('='))
          .join(' '),
      },
    },
  )
  await node.printed('containerd successfully booted')
  await containerd(name, 'images', 'import', images)
  return join(folder, 'var/log/pods')
}

const KUBELET_CONFIG = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  // If it wants a kernel setting that node.sh does not cover, it ends instead of changing it.
  protectKernelDefaults: true,
  containerRuntimeEndpoint: 'unix:///run/containerd/containerd.sock',
  cgroupDriver: 'cgroupfs',
  failSwapOn: false,
  oomScoreAdj: 0,
  clusterDNS: [CONTROL_PLANE],
  clusterDomain: 'cluster.local',
  resolvConf: '',
  volumePluginDir: '/var/lib/kubelet/volume-plugins',
  // However full the machine's disk is, keep the pods, and the images, which no registry has.
  imageGCHighThresholdPercent: 100,
  evictionHard: { 'memory.available': '100Mi' },
  localStorageCapacityIsolation: false,
  authentication: { anonymous: { enabled: true }, webhook: { enabled: false } },
  authorization: { mode: 'AlwaysAllow' },
}

const podNetwork = (subnet: string): object => ({
  cniVersion: '1.0.0',
  name: 'pods',
  plugins: [
    {
      type: 'bridge',
      isDefaultGateway: true,
      hairpinMode: true,
      ipam: { type: 'host-local', subnet },
    },
  ],
})

const containerdConfig = (plugins: string, networks: string): string => `
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
  sandbox_image = "${PAUSE_IMAGE}"
  restrict_oom_score_adj = true
  disable_apparmor = true
  disable_hugetlb_controller = true
[plugins."io.containerd.grpc.v1.cri".cni]
  bin_dir = "${plugins}"
  conf_dir = "${networks}"
`
