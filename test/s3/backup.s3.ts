// Backs a running node up to SeaweedFS, verifies the backup there, and restores it.
import { basename, join } from 'node:path'
import t from 'tap'
import { checkBackup } from '../../cli/commands/doctor/backup.ts'
import { IN_USE } from '../../gateway/clients/mark.ts'
import { S3Client } from '../../host/s3/client.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { loadConfig } from '../../node/config/config.ts'
import { verifyData } from '../../node/verify/data.ts'
import { startInstitution } from '../node/backup/institution.ts'
import { sharedSeaweed } from './server.ts'

t.setTimeout(0)

t.test('a backup in a bucket', { timeout: 600_000 }, async (t) => {
  const seaweed = await sharedSeaweed(t)
  const { cluster, at, store, grow, putBlob, run, backup } = await startInstitution(t)
  await grow(2)
  await putBlob(17)
  const { endpoint, bucket, credentialsFile } = seaweed.config
  const s3 = `--s3-endpoint ${endpoint} --s3-credentials ${credentialsFile}`
  const { location, height } = await run(t, `${backup} --to s3://${bucket}/nightly/ ${s3}`)
  t.match(location, /^s3:\/\/stele\/nightly\/node1-\w+-\w+$/)
  t.match(await run(t, `backup verify ${location} ${s3}`), { height, blobs: 1 })

  const { folder } = await run(t, `restore ${location} --out restored ${s3}`)
  const { genesis } = cluster.files
  const report = await verifyData({ dataDir: join(folder, 'data'), genesis, threads: 0 })
  t.match(report, { sound: true, vault: { blobs: 1 }, certificates: { finalHeight: height } })

  const client = new S3Client({ ...seaweed.config, prefix: location.slice('s3://stele/'.length) })
  await client.delete('000002.part')
  t.equal((await run(t, `backup verify ${location} ${s3}`, 4)).error.code, 'BACKUP_DAMAGED')
  await client.delete('backup.json')
  t.equal((await run(t, `backup verify ${location} ${s3}`, 4)).error.code, 'BACKUP_INCOMPLETE')
  t.equal((await run(t, `${backup} --to s3://${bucket}`, 2)).error.code, 'USAGE_CHOICE')

  const to = `s3://${bucket}/nightly`
  await setYamlValue(at('config.yaml'), ['backup'], {
    to,
    keepDays: 1,
    s3: { endpoint, credentialsFile, allowInsecure: true, virtualHosted: false },
  })
  await store(IN_USE)
  const once = () => run(t, `backup run --once --config ${at('config.yaml')}`)
  const nightly = new S3Client({ ...seaweed.config, prefix: 'nightly' })
  const full = basename((await once()).location)
  const [owner] = /\w+-full$/.exec(full)!
  const ofDay = (day) => `node9-2020010${day}T000000.000Z-0000000${day}-${owner}/`
  // The runs of the following days are what makes the first one old.
  const old = ofDay(1)
  for (const day of [1, 2, 3, 4])
    for (const name of ['backup.json', '000001.part'])
      await nightly.put(ofDay(day) + name, new Uint8Array(1))
  await putBlob()
  t.ok((await once()).bytes < 100_000, 'incremental')
  t.match(await run(t, `backup verify ${to} ${s3}`), { blobs: 2 })
  t.same(await Array.fromAsync(nightly.list(old)), [], 'the expired backup is gone')
  t.equal((await Array.fromAsync(client.list())).length, 1, 'what a person made is left')
  const doctor = async () => (await checkBackup({ node: loadConfig(at('config.yaml')) }))[0]
  t.match(await doctor(), { status: /^ok$/ })
  await nightly.delete(`${full}/000002.part`)
  t.match(await doctor(), { status: 'warn', text: 'missing or damaged' })
  for (const { key } of await Array.fromAsync(nightly.list())) await nightly.delete(key)
  t.match(await doctor(), { status: 'warn', text: 'no backup is in' })
  await seaweed.kill()
  t.equal((await run(t, `${backup} --to s3://${bucket} ${s3}`, 1)).error.code, 'S3_UNAVAILABLE')
})
