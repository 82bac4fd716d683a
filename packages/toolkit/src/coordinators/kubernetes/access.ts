import { decodeText, readInputFile } from '@hearsay/input'
import { endpointText } from '@hearsay/memberlist/internal'
import { failureOf, SetupError } from '../engine.ts'

export interface AccessOptions {
  /** Where the Leases and the Service are. Default: this pod's namespace. */
  readonly namespace?: string | undefined
  /** The API server's https:// URL. Default: the one that Kubernetes gives to every pod. */
  readonly url?: string | undefined
  /** A file with a bearer token, read for every request. Default: the service account's. */
  readonly tokenFile?: string | undefined
  /** A file with the certificates to trust. Default: the service account's. */
  readonly caFile?: string | undefined
}

export interface Access {
  readonly url: string
  readonly namespace: string
  /**
   * Reads the token and CA files on every call, since the kubelet replaces them while the pod runs.
   */
  credentials(): { readonly token: string; readonly ca: string }
}

const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount'

export function findAccess({
  url = urlInPod(),
  namespace = read(`${ACCOUNT}/namespace`),
  tokenFile = `${ACCOUNT}/token`,
  caFile = `${ACCOUNT}/ca.crt`,
}: AccessOptions): Access {
  if (!URL.canParse(url) || new URL(url).protocol !== 'https:') {
    throw new SetupError('The URL of the Kubernetes API server must look like https://host:6443.')
  }
  return {
    url: url.replace(/\/$/, ''),
    namespace,
    credentials: () => ({ token: read(tokenFile), ca: read(caFile) }),
  }
}

function urlInPod(): string {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = process.env
  if (host) return `https://${endpointText(host, Number(port || 443))}`
  throw new SetupError(
    'The coordinator is Kubernetes, but this process is not in a pod: KUBERNETES_SERVICE_HOST is not set.',
  )
}

/** Reads synchronously, so that a renewal never waits for a thread pool that is busy with DNS. */
function read(file: string): string {
  try {
    return decodeText(readInputFile(file), file).trim()
  } catch (error) {
    throw new SetupError(
      `Kubernetes as a coordinator needs the files of a service account (automountServiceAccountToken): ${failureOf(error).text}.`,
    )
  }
}
