import { execFileSync } from 'node:child_process'
import { copyFileSync, mkdtempSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { installDebian } from '../../support/index.ts'

await installDebian('openssl')

const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes'
const openssl = (cwd, command) =>
  execFileSync('openssl', command.split(' '), { cwd, stdio: 'pipe' })

/** Makes a certificate authority below the folder, and returns the function that issues with it. */
export function authority(parent) {
  const home = mkdtempSync(join(parent, 'ca-'))
  openssl(home, `req -x509 ${NEW_KEY} -subj /CN=${basename(home)} -keyout ca.key -out ca.crt`)
  return ({ days = 1, names = 'IP:127.0.0.1' } = {}) => {
    const folder = mkdtempSync(join(home, 'member-'))
    const [certFile, keyFile, caFile] = ['tls.crt', 'tls.key', 'ca.crt'].map((name) =>
      join(folder, name),
    )
    copyFileSync(join(home, 'ca.crt'), caFile)
    writeFileSync(join(folder, 'names'), `subjectAltName=${names}`)
    openssl(folder, `req ${NEW_KEY} -subj /CN=member -keyout tls.key -out request`)
    openssl(
      folder,
      `x509 -req -in request -CA ca.crt -CAkey ../ca.key -CAcreateserial -days ${days} -extfile names -out tls.crt`,
    )
    return { certFile, keyFile, caFile }
  }
}

export function tlsFlags({ certFile, keyFile, caFile }) {
  return ['--tls-cert', certFile, '--tls-key', keyFile, '--tls-ca', caFile]
}
