name: respiratory
title: Flu and COVID-19 by week
description: We count new infections each week, to plan hospital beds.
purpose: PUBHLTH
sites: [1, 2, 3]
cohort:
  has:
    - codes: ['http://snomed.info/sct|6142004', 'http://snomed.info/sct|840539006']
columns:
  - name: illness
    kind: category
    categories:
      - { name: Influenza, codes: ['http://snomed.info/sct|6142004'] }
      - { name: COVID-19, codes: ['http://snomed.info/sct|840539006'] }
privacy:
  k: 2
series:
  start: 2026-01-05
  epsilon: 2
  budget: 6
