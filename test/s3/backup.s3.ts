// Backs a running node up to SeaweedFS, verifies the backup there, and restores it.
import { join } from 'node:path'
import t from 'tap'
import { S3Client } from '../../host/s3/client.ts'
import { verifyData } from '../../node/verify/data.ts'
import { startInstitution } from '../node/backup/institution.ts'
import { startSeaweed } from '../outside/seaweed.ts'

t.setTimeout(0)

t.test('a backup in a bucket', { timeout: 600_000 }, async (t) => {
  const seaweed = await startSeaweed()
  t.teardown(() => seaweed.stop())
  const { cluster, grow, putBlob, run, backup } = await startInstitution(t)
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
  await seaweed.kill()
  t.equal((await run(t, `${backup} --to s3://${bucket} ${s3}`, 1)).error.code, 'S3_UNAVAILABLE')
})
