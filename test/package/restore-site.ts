// Destroys the guide's first institution, and restores it from its offline folder by the printed steps.

export async function restoreSite(t, guide, voters) {
  const patient = 'stele identity patient --dir city --account "$ana"'
  await guide.type(
    'stele backup --config city/config.yaml --to kept --passphrase-file city/secrets/backup-passphrase',
  )
  await guide.type(`${patient} --identifier 'urn:mrn|after-the-backup'`)
  guide.running.city.child.kill('SIGINT')
  await guide.running.city.closed
  const printed = await guide.type(
    `unset STELE_TLS_CA; rm -r city
    stele restore kept/node1-* --out city --offline safe/city --rpc https://localhost:8612 --rpc-ca lake/tls/ca.pem`,
  )
  t.notMatch(printed, 'Provide:', 'no file is missing')
  const [announce, propose, vote, ...rest] = printed.match(/(?<=^ {6})stele .*/gm)
  await guide.type(`${announce} || test $? = 3`)
  const [id] = /^[0-9a-f]{64}$/m.exec(await guide.type(propose))
  for (const name of voters) {
    const own = { ID: id, DIR: name, OFFLINE: `safe/${name}` }
    await guide.type(vote.replaceAll(/\b[A-Z]+\b/g, (word) => own[word]))
  }
  const run = rest.pop()
  for (const line of rest) await guide.type(line)
  await guide.start([run])
  t.match(
    await guide.type(patient),
    /after-the-backup/i,
    'the restored custodian knows the patient',
  )
}
