package org.hatask.campaign;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import org.hatask.campaign.rig.Election;
import org.hatask.campaign.rig.Ensemble;
import org.hatask.campaign.rig.FaultSchedule;
import org.hatask.campaign.rig.Setup;
import org.hatask.campaign.rig.TaskDatabase;
import org.junit.jupiter.api.Test;

class OptionsTest {

    @Test
    void everyOptionIsTaken() {
        Options options = Options.parse(new String[] {
            "--nodes=5",
            "--minutes=30",
            "--seed=42",
            "--profile=pauses",
            "--election=lowest-node-id",
            "--ensemble=database",
            "--database=mariadb",
            "--mutation=no-fence"
        });

        assertThat(options.setup())
                .isEqualTo(new Setup(5, Election.LOWEST_NODE_ID, Ensemble.DATABASE, TaskDatabase.MARIADB, "no-fence"));
        assertThat(options.length()).isEqualTo(Duration.ofMinutes(30));
        assertThat(options.seed()).isEqualTo(42);
        assertThat(options.profile()).isEqualTo(FaultSchedule.Profile.PAUSES);
        assertThat(options.toArguments())
                .isEqualTo("--nodes=5 --seconds=1800 --seed=42 --profile=pauses --election=lowest-node-id"
                        + " --ensemble=database --database=mariadb --mutation=no-fence");
    }

    @Test
    void badOptionsTellWhatToChange() {
        assertThatThrownBy(() -> Options.parse(new String[] {"--nodes=2"}))
                .hasMessage("--nodes is '2' but must be between 3 and 9.");
        assertThat(Options.parse(new String[] {"--nodes=2", "--ensemble=database"})
                        .setup()
                        .nodes())
                .isEqualTo(2);
        assertThatThrownBy(() -> Options.parse(new String[] {"--seed=x"}))
                .hasMessage("--seed is 'x' but must be a whole number.");
        assertThatThrownBy(() -> Options.parse(new String[] {"--hours=1"}))
                .hasMessage("an argument is '--hours=1' but must be one of those below.");
        assertThatThrownBy(() -> Options.parse(new String[] {"--ensemble=3"}))
                .hasMessage("--ensemble is '3' but must be one of external, database.");
        assertThatThrownBy(() -> Options.parse(new String[] {"--mutation=all"}))
                .hasMessage("--mutation is 'all' but must be none, no-lease, no-fence or no-guard.");
    }
}
