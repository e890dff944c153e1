#!/usr/bin/env python3
"""Above 1,000 streams on a server only stream leaders report, but R1 consumers run on the followers too."""
import scenario
from consumers import REPLICATED, add_consumer, lose_east, planned
from servers import check


def consumers_on_followers_are_sampled(lab):
    east, _ = lab.standard(REPLICATED)
    lab.mirrored("ORDERS", num_replicas=2, storage="memory")
    names = {f"c{number}" for number in range(30)}
    for name in names:
        add_consumer(east, "ORDERS", name, num_replicas=1)
    for number in range(2040):
        east.add(f"FILLER{number}", "east", storage="memory")
    report = lab.checks()["consumers"]
    check("check knows all 30", report["result"] == "GO" and "30 " in report["evidence"], report)
    alone = planned(lab.json("plan", "failover"))
    check("a plan samples them without an observer", alone == names, len(alone))
    plan = lose_east(lab)
    check("all 30 are planned", planned(plan) == names, len(planned(plan)))


if __name__ == "__main__":
    scenario.run(consumers_on_followers_are_sampled)
