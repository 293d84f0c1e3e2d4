name: metformin
title: Last HbA1c of adults with type 2 diabetes on metformin
description: We check how well metformin controls blood sugar, by age and sex.
sites: [1, 2, 3]
codeSets:
  - { name: diabetes, file: code-sets/type-2-diabetes.json }
  - { name: metformin, file: code-sets/metformin.csv }
cohort:
  ageMin: 18
  has:
    - { event: diagnosis, codeSet: diabetes }
    - { event: medicine, codeSet: metformin, when: current }
  lacks:
    - { event: death }
columns:
  - { name: age, kind: age }
  - { name: sex, kind: sex }
  - name: hba1c
    kind: measurement
    codes: ['http://loinc.org|4548-4', 'http://loinc.org|59261-8']
    unit: '%'
    min: 4
    max: 15
    step: 0.1
