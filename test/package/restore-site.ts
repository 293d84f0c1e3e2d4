// Destroys the guide's first institution, and restores it with `stele restore`. The command is
// killed at each stage, the members first keep the delay, and its first node number is used up.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'

const RESTORE =
  'stele restore kept --dir city --offline safe/city --rpc https://localhost:8612 --rpc-ca lake/tls/ca.pem'
const PRINTED_VOTE = /^ {6}(stele member vote .*)\n/m
const printedCommands = (text) => text.match(/(?<=^ {6})stele .*/gm)

export async function restoreSite(t, guide, voters) {
  const read = (name) => readFileSync(join(guide.folder, 'city', name), 'utf8')
  const nodeNumber = () => Number(/^node: (\d+)/m.exec(read('config.yaml'))[1])
  const begin = () => guide.begin(RESTORE)

  /** An earlier run may have passed the stage before its signal came. */
  async function killAt(stage) {
    const run = await begin()
    await run.shows(new RegExp(`${stage}|waiting for the votes`))
    run.child.kill('SIGKILL')
    await run.closed
  }

  /** Returns the proposal's id. */
  async function vote(run, flag) {
    const printed = await run.shows(PRINTED_VOTE)
    t.match(printed, /^stele member vote \w{64} --end-delay --dir DIR --offline OFFLINE$/)
    const command = printed.replace('--end-delay', flag)
    for (const name of voters)
      await guide.type(command.replace('DIR', name).replace('OFFLINE', `safe/${name}`))
    return command.split(' ')[3]
  }

  const patient = 'stele identity patient --dir city --account "$ana"'
  await guide.type(
    'stele backup --config city/config.yaml --to kept --passphrase-file city/secrets/backup-passphrase',
  )
  await guide.type(`${patient} --identifier 'urn:mrn|after-the-backup'`)
  t.match(await guide.type(`${RESTORE} || test $? = 1`), 'RESTORE_FOLDER_TAKEN', 'a live folder')
  guide.running.city.child.kill('SIGINT')
  await guide.running.city.closed
  await guide.type('unset STELE_TLS_CA; rm -r city')

  for (const stage of ['restoring', 'restored into', 'is announced', 'proposing'])
    await killAt(stage)
  const delayed = await begin()
  const first = await vote(delayed, '--keep-delay')
  t.same(await delayed.closed, [3, null], 'a kept delay ends the run', { output: delayed.output })
  t.match(delayed.output, /the delay of the key recovery was not ended[^]*run this command again/)

  const spent = { node: nodeNumber(), keys: read('node.json') }
  await guide.type(
    `stele member withdraw ${first} --config city/restore.yaml --rpc https://localhost:8612`,
  )
  const second = await begin()
  await Promise.all([
    vote(second, '--end-delay'),
    second.shows(/^recovering the keys/m).then(() => second.child.kill('SIGKILL')),
  ])
  await second.closed
  t.equal(nodeNumber(), spent.node + 1, 'a number that the ledger has seen is not used again')
  t.not(read('node.json'), spent.keys)

  const printed = await guide.type(RESTORE)
  t.comment(printed)
  t.notMatch(printed, 'Provide:', 'no file is missing')
  const [run] = printedCommands(printed)
  t.match(run, /^stele run --dir /)
  await guide.start(['stele run --dir city'])
  t.match(
    await guide.type(patient),
    /after-the-backup/i,
    'the restored custodian knows the patient',
  )
  const keys = read('node.json')
  t.match(await guide.type(RESTORE), 'nothing was changed', 'a running institution is left alone')
  t.equal(read('node.json'), keys)
  t.match(await guide.type(patient), /after-the-backup/i)
}
