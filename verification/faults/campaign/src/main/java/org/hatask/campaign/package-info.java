/** Runs a cluster of real processes under random faults and checks the guarantees. See {@code docs/development/fault-campaign.md}. */
package org.hatask.campaign;
