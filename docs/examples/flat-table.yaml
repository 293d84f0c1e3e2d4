# A flat table of patients as registries export it: birth dates become ages, postal codes their first three digits, names and ids stay behind.
version: 1
rows: Row
dates: year
columns:
  - { name: age, path: birthDate, take: age, role: quasi-identifier }
  - { name: gender, path: gender, values: [female, male, other, unknown], role: quasi-identifier }
  - name: race
    path: race
    role: quasi-identifier
    values: [
      American Indian or Alaska Native, Asian, Black or African American, Native Hawaiian or Other Pacific Islander,
      White, Other, Other Race, Unknown, Asked but unknown
    ]
  - { name: marital, path: marital, values: [M, S, D, W, Never Married], role: quasi-identifier }
  - { name: zip3, path: postalCode, take: zip3, role: quasi-identifier }
  - name: smoking
    path: smoking
    role: insensitive
    values: [
      Never smoker, Former smoker, Current every day smoker, Current some day smoker, Unknown if ever smoked,
      Never smoked tobacco (finding), Ex-smoker (finding), Smokes tobacco daily (finding)
    ]
  - { name: encounters, path: encounters, take: number, unit: visits, range: [0, 10000], role: insensitive }
  - { name: claimTotal, path: claimTotalUSD, take: number, unit: USD, range: [0, 10000000], role: insensitive }
  - name: lastCondition
    path: lastCondition
    role: sensitive
    values:
      - Acute bronchitis (disorder)
      - Acute viral pharyngitis (disorder)
      - Anemia (disorder)
      - Chronic congestive heart failure (disorder)
      - History of myocardial infarction (situation)
      - Normal pregnancy
      - Otitis media
      - Sprain of ankle
      - Streptococcal sore throat (disorder)
      - Viral sinusitis (disorder)
