// Writes the script with which the demo's user plays a device that enrolls and renews over EST.
// The demo's load balancer terminates TLS, so the script calls the nodes directly.
// Invariant: a failed run leaves the device's certificate as it was.

import { writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { runAkamu } from '../rig/akamu-command.ts';
import type { AkamuProcess } from '../rig/akamu-process.ts';
import { ORPHAN_GUARD_FLAG } from './orphan-guard.ts';

const KEY_ID = 'router';
const NAME = 'router.demo.test';

/** Also creates the device's EAB key. Returns the script's path. */
export async function writeEstScript(
  directory: string,
  nodes: readonly AkamuProcess[],
): Promise<string> {
  const { configFile, rootFile } = nodes[0]!;
  const args = ['eab', 'create', '--kid', KEY_ID, '--grant', NAME, '--json'];
  const output = await runAkamu([...args, '--config', configFile], directory, [ORPHAN_GUARD_FLAG]);
  const { secret } = JSON.parse(output) as { secret: string };
  const ports = nodes.map(({ estPort }) => estPort!);
  const file = join(directory, 'est.sh');
  writeFileSync(file, script(relative(directory, rootFile), secret, ports), { mode: 0o600 });
  return file;
}

function script(rootFile: string, password: string, ports: readonly number[]): string {
  return `# Enrolls a device over EST with a password. Later runs renew with its certificate.
set -e
cd "$(dirname "$0")"
[ -e router.csr ] || openssl req -newkey rsa:2048 -nodes -subj /CN=${NAME} \\
  -keyout router.key -out router.csr 2>/dev/null
if [ -e router.crt ]; then
  operation=simplereenroll credential='--cert router.crt --key router.key'
else
  operation=simpleenroll credential='-u ${KEY_ID}:${password}'
fi
for port in ${ports.join(' ')}; do
  node=https://localhost:$port
  curl -fs -o /dev/null --cacert ${rootFile} $node/readyz || continue
  (set -x; curl -fsS --cacert ${rootFile} $credential \\
    --data-binary @router.csr -o router.p7 $node/.well-known/est/$operation)
  openssl base64 -d -in router.p7 | openssl pkcs7 -inform DER -print_certs -out router.new
  mv router.new router.crt
  exec openssl x509 -in router.crt -noout -subject -serial -enddate
done
echo 'No node is ready. Restart one in the demo, and try again.' >&2
exit 1
`;
}
