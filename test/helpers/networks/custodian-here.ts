// A whole custodian in this process, for a test that sends it no signal. It serves its usual socket.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { startMonitored } from '../../../cli/support/admin-listener.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { Custodian } from '../../../custodian/custodian.ts'
import { PROMPT_FLUSHES } from '../../../custodian/search/prompt-flushes.ts'
import { masterKeyOf } from '../../../custodian/stores/master-key.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { warningLogger } from './warning-logger.ts'
import { custodianAddOns } from './add-ons.ts'

const { tokensMax } = PROMPT_FLUSHES
let runningCount = 0

/** While a custodian runs here, no write waits for the index's batch, as in preloads/short-life.js. */
function countRunning(change) {
  runningCount += change
  Object.assign(PROMPT_FLUSHES, { tokensMax: runningCount > 0 ? Infinity : tokensMax })
}

/** `folder` is the member's. The result's `stop` is safe to call twice. */
export async function startCustodianHere(folder) {
  const path = join(folder, 'custodian.yaml')
  const config = loadCustodianConfig(path)
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const settings = {
    config,
    genesis: readGenesis(config.genesis),
    operator: await readKeys(config.operator, 'operator', passphrase),
    masterKey: await masterKeyOf(config, passphrase, KEYSTORE_TEST_COST),
  }
  const logger = warningLogger(folder, 'custodian')
  const { admin, statusTokenFile } = config
  const running = await startMonitored(
    { name: 'custodian', admin, path, statusTokenFile, logger },
    async (metrics) => {
      const custodian = new Custodian(settings, {
        addOns: await custodianAddOns(),
        logger,
        metrics,
      })
      await custodian.start()
      return custodian
    },
  )
  // As in the command, this starts the comparison of the keys with the ledger.
  await running.service.health()
  countRunning(1)
  let stopping
  const stop = () => (stopping ??= running.stop().finally(() => countRunning(-1)))
  return { health: () => running.service.health(), stop }
}
