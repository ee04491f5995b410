/** Starts the processes under test, simulates the network between them, and injects faults into both. */
package org.hatask.campaign.rig;
