/** Short HL7 v2 messages about who a patient is. */

/** `pid` starts at PID-3. The event R01 comes from a laboratory, and the others from registration. */
export function patientMessage(event, minute, pid, ...more) {
  const [sender, type] = event === 'R01' ? ['LAB', 'ORU'] : ['ADM', 'ADT']
  const time = `2024050110${String(minute).padStart(2, '0')}00+0000`
  const header = `MSH|^~\\&|${sender}|OAK|||${time}||${type}^${event}|${minute}|P|2.5`
  return Buffer.from([header, `PID|1||${pid}`, ...more].join('\r'))
}

export const patientOf = ({ bundle }) =>
  JSON.parse(Buffer.from(bundle)).entry.find(({ resource }) => resource.resourceType === 'Patient')
    .resource
