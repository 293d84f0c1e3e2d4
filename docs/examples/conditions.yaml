# One row for each condition, with what is known of its patient. A column `person` is added, which tells whose rows are one person's: `stele anonymize` counts people by it.
version: 1
rows: Condition
dates: year
columns:
  - { name: gender, from: Patient, path: gender, role: quasi-identifier }
  - { name: ageAtOnset, path: onsetDateTime, take: age, role: quasi-identifier }
  - { name: zip3, from: Patient, path: address.postalCode, take: zip3, role: quasi-identifier }
  - { name: onset, path: onsetDateTime, take: year, role: insensitive }
  - { name: condition, path: code.coding.code, role: sensitive }
  - { name: status, path: clinicalStatus.coding.code, role: insensitive }
