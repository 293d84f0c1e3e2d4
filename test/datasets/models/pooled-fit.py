"""Fits three models to each list of patients on standard input, with statsmodels."""
import json
import sys

import numpy as np
from statsmodels.discrete.discrete_model import Logit
from statsmodels.duration.hazard_regression import PHReg
from statsmodels.regression.linear_model import OLS


def fits(patients):
    def column(name):
        return np.array([patient[name] for patient in patients], dtype=float)

    x = np.column_stack([np.ones(len(patients)), column("age"), column("male"), column("hba1c")])
    cox = PHReg(column("days"), x[:, 1:], column("event"), strata=column("site"), ties="breslow")
    # Plain Newton steps from zero diverge for a rare and strong exposure.
    start = cox.fit(method="bfgs").params
    results = {
        "linear": OLS(column("hba1c"), x[:, :3]).fit(),
        "logistic": Logit(column("event"), x).fit(disp=False),
        "cox": cox.fit(start_params=start),
    }
    return {
        kind: np.column_stack([fit.params, fit.bse, fit.conf_int()]).tolist()
        for kind, fit in results.items()
    }


json.dump([fits(patients) for patients in json.load(sys.stdin)], sys.stdout)
