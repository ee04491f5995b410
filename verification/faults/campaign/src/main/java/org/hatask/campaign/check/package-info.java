/** Checks the recorded history with pure functions that return findings and statistics. Uses no processes and no clock. */
package org.hatask.campaign.check;
