name: blood-sugar
title: Blood sugar in adults with diabetes
description: We compare blood sugar by age and sex, to learn who needs more help.
sites: [1, 2, 3]
cohort:
  ageMin: 18
  has:
    - codes: ['http://snomed.info/sct|44054006']
columns:
  - { name: age, kind: age }
  - { name: sex, kind: sex }
  - name: hba1c
    kind: measurement
    codes: ['http://loinc.org|4548-4']
    unit: '%'
    min: 4
    max: 15
    step: 0.1
privacy:
  k: 5
